"""Consistency checkers: decide whether a recorded history satisfies a specification.

A history is a list of `Operation` objects, each with the times of its invocation and response.
Events in the same microsecond are concurrent, unless they belong to the same client.
`check` decides whether a history is linearizable with respect to a `Model`, which is the
sequential specification of a data type. `judge_transactions` checks a history of transactions
against an isolation level. The checkers do not depend on the cluster, so the history may come from
any system. To read the implementation, start with `check.py`.

The built-in models are `Register`, `CasRegister`, `CasStore`, `KeyValue`, `VersionedStore`,
`Counter`, `Set`, `Log` and `Lock`.

Example:
    This read is stale, because it was invoked after the write had returned:

    >>> from autograder.checkers import Operation, Register, check
    >>> history = [
    ...     Operation("alice", "write", (1,), invoked=0, returned=10),
    ...     Operation("bob", "read", (), invoked=20, returned=30, result=None),
    ... ]
    >>> check(history, Register).verdict.name
    'FAIL'
"""

from typing import TYPE_CHECKING

from autograder.base.error_codes import MAYBE
from autograder.base.verdict import Verdict
from autograder.checkers.check import check
from autograder.checkers.finding import Dependency, Finding, InvalidHistory, Judgement
from autograder.checkers.history import History, Operation
from autograder.checkers.model import Model
from autograder.checkers.models.cas_store import CasStore
from autograder.checkers.models.collections import Counter, Log, Set
from autograder.checkers.models.key_value import KeyValue
from autograder.checkers.models.lock import Lock
from autograder.checkers.models.registers import CasRegister, Register
from autograder.checkers.models.versioned_store import VersionedStore

if TYPE_CHECKING:
    from autograder.checkers.transactions.judge import judge_transactions

__all__ = [
    "MAYBE",
    "CasRegister",
    "CasStore",
    "Counter",
    "Dependency",
    "Finding",
    "History",
    "InvalidHistory",
    "Judgement",
    "KeyValue",
    "Lock",
    "Log",
    "Model",
    "Operation",
    "Register",
    "Set",
    "Verdict",
    "VersionedStore",
    "check",
    "judge_transactions",
]

if not TYPE_CHECKING:

    def __getattr__(name: str) -> object:
        """Import the checker of transactions on first use, because it is half of this package."""
        if name != "judge_transactions":
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        from autograder.checkers.transactions.judge import judge_transactions

        return judge_transactions
