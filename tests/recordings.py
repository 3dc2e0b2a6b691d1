"""The text of a page, which has its recordings in compressed form."""

import base64
import gzip
import re
from html import unescape


def unpacked(html: str) -> str:
    """Return HTML, followed by the text of its recordings, including those in a frame."""
    recordings = re.findall(r'class="run-recording">([^<]*)<', unescape(html))
    return html + "".join(gzip.decompress(base64.b64decode(each)).decode() for each in recordings)
