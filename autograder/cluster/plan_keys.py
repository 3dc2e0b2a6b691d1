"""The keys by which a `--plan` argument identifies random network rules.

A plan hashes the description of each such rule, and users save the commands that contain plans. A key
is therefore the description in its first wording, however diagrams word it now.
"""

from __future__ import annotations

import functools
import re

# Each reworded phrase, with the wording that plans hash.
RULE_DESCRIPTIONS = {
    "on the links of ": "of ",
    "10 % of messages between servers are lost": "a tenth between servers is lost",
    "many messages between servers are lost or duplicated": (
        "between servers, much is lost and doubled"
    ),
    "gets and replies are duplicated": "gets and replies come twice",
    "every message is duplicated 100 to 300 ms later": (
        "every message comes a second time, 100 to 300 ms later"
    ),
    "some messages are lost, but never the next three": (
        "now and then a message is lost, and not the next three"
    ),
    "one message in ten is lost, and all are delayed": "one message in ten is lost, all are late",
    "each Freeze is delayed, and replies to puts are lost meanwhile": (
        "each freeze is some time under way, and no put is answered meanwhile"
    ),
    "each Freeze, Install and Delete is delayed": (
        "each freeze, install and delete is some time under way"
    ),
    "each Freeze, Install and Delete is duplicated": "each freeze, install and delete comes twice",
}


@functools.cache
def replay_key(description: str) -> str:
    """Return the text that a plan hashes for a rule with this description."""
    for current, hashed in RULE_DESCRIPTIONS.items():
        description = description.replace(current, hashed)
    return re.sub(r"(messages|replies) are (\S+) ms late", r"\1 are \2 to \2 ms late", description)
