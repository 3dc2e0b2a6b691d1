"""Released constants that the diagram does not use. The alias table refers to them."""

import re

INDEX = re.compile(r"(?:entry |index |prevLogIndex=)(\d{1,9})\b")
WORD = re.compile(r"[\w-]+")
LONG = 6
