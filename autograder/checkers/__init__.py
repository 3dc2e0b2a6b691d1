"""Decides whether a history fits a model: histories and models, and nothing of clusters.

history.py        what clients asked, what they were told, and when
model.py          what a data type promises; models/ has one for each type
check.py          whether a history fits a model: begin here
deciders/         know the answer in near-linear time, each for one kind of data
search.py         finds it for all others
hunt.py           its steps
ahead.py          spares it the orders that a later read rules out
timeline.py       which operations may have overlapped
calls.py          what the search has to place
finding.py        the answer
evidence.py       the fewest operations that show it
sentences.py      these in words
transactions/     which isolation transactions had
offsets/          logs of messages under offsets
sets.py           sets that nodes share
final_counter.py  counters that nodes share
unique.py         ids that nobody else gets
"""

from autograder.checkers.check import check
from autograder.checkers.finding import Finding, InvalidHistory
from autograder.checkers.history import History, Operation
from autograder.checkers.model import Model
from autograder.checkers.models.cas_store import CasStore
from autograder.checkers.models.collections import Counter, Log, Set
from autograder.checkers.models.key_value import KeyValue
from autograder.checkers.models.lock import Lock
from autograder.checkers.models.registers import CasRegister, Register
from autograder.checkers.models.versioned_store import VersionedStore

__all__ = [
    "CasRegister",
    "CasStore",
    "Counter",
    "Finding",
    "History",
    "InvalidHistory",
    "KeyValue",
    "Lock",
    "Log",
    "Model",
    "Operation",
    "Register",
    "Set",
    "VersionedStore",
    "check",
]
