"""Make each new course secret equal to `$FIXED_SECRET`, if that is set, so that its seeds repeat.

The fork servers import this module. It imports none of our packages, because a course may lack them.
"""

import os
import secrets

_token_hex = secrets.token_hex


def _token(size=None):
    fixed = os.environ.get("FIXED_SECRET", "")
    return fixed if size and len(fixed) == 2 * size else _token_hex(size)


secrets.token_hex = _token
