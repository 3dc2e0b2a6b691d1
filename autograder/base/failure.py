"""The record of a failed check, which diagrams, reports and the score cap read.

The structs are stored in verdicts, so their field names must not change.
"""

from __future__ import annotations

import enum
from collections.abc import Sequence

import msgspec

RULES = "Rules"  # the heading of a handout's numbered rules
INVARIANTS = "What must always hold"  # the heading of its unnumbered ones


class Kind(enum.Enum):
    """The kind of a failure. The members are in the order in which reports show them.

    Attributes:
        SAFETY: A wrong result or lost data, or a protocol step that permits either.
        ERROR: An exception, an unfinished stub, an infinite loop or an exceeded resource limit.
        PROGRESS: An expected event did not happen in time.
        COST: The program used too many messages, or too much time or space.
        DEVIATION: The program departs from the handout but stays safe, as with a file's name.
        UNCLASSIFIED: A plain `assert` failed.
    """

    SAFETY = "safety"
    ERROR = "error"
    PROGRESS = "progress"
    COST = "cost"
    DEVIATION = "deviation"
    UNCLASSIFIED = "unclassified"

    @property
    def rank(self) -> int:
        """The kind's position in reports."""
        return list(Kind).index(self)


class Rule(msgspec.Struct, frozen=True):
    """A numbered rule, an invariant or a whole section of a lab's handout.

    Attributes:
        lab: The name of the lab.
        title: The words in bold that begin the rule.
        number: The rule's number, or 0 if it has none.
        section: The heading above the rule, without its number.
        guarantee: The name of the safety guarantee that the rule states, if it is not the title.
    """

    lab: str
    title: str
    number: int = 0
    section: str = RULES
    guarantee: str = ""

    def states(self, guarantee: str) -> bool:
        """Return whether the rule is the whole lab's statement of a safety guarantee."""
        is_general = self.section in (RULES, INVARIANTS)
        return is_general and guarantee.lower() == (self.guarantee or self.title).lower()

    @property
    def key(self) -> str:
        """An identifier within the lab, such as "3", "Broadcast 3" or "Log Matching"."""
        if not self.number:
            return self.title
        return str(self.number) if self.section == RULES else f"{self.section} {self.number}"

    @property
    def citation(self) -> str:
        """A reference such as "rule 3 (Retries) in labs/kv/README.md"."""
        return self.cite()

    def cite(self, clause: str = "") -> str:
        """Return the rule's citation, with the title of one of its clauses if that is given."""
        section = "" if self.section == RULES else f'"{self.section}" '
        name = f"{section}rule {self.number} ({self.title})" if self.number else f'"{self.title}"'
        name += f', "{clause}",' if clause else ""
        return f"{name} in labs/{self.lab}/README.md"


class Frame(msgspec.Struct, frozen=True, omit_defaults=True):
    """A frame of a traceback, in one of the student's files or a provided one.

    Attributes:
        source: The line of code, without its indentation.
        expression: The part of it that was running, if that is known.
        omitted: The number of following frames that are left out, as in a recursion.
    """

    file: str
    line: int
    function: str
    source: str = ""
    expression: str = ""
    omitted: int = 0

    @property
    def place(self) -> str:
        """The location, such as "kv/server.py:12"."""
        return f"{self.file}:{self.line}"


class Raised(msgspec.Struct, frozen=True, omit_defaults=True):
    """One exception, or the stack of a program that is stuck.

    Attributes:
        text: Its type and message, as in "KeyError: 1", unless only the failure's message has them.
        frames: Its frames in the program, outermost first.
        hint: A fact that helps to explain it, such as the keys that exist.
        link: "cause", "context" or "group", if it has that relation to the next exception of a chain.
    """

    text: str
    frames: tuple[Frame, ...] = ()
    hint: str = ""
    link: str = ""


class Traceback(msgspec.Struct, frozen=True, omit_defaults=True):
    """An exception that the program did not catch.

    Attributes:
        node: The ID of the node or client that raised it first.
        time: The time of that, in microseconds.
        chain: The exceptions that led to it, followed by itself.
        others: Some other nodes that raised it too.
        is_routine: Whether it is an `RPCError` or a `TimeoutError`, which correct programs abandon too.
        is_minor: Whether it is also only a failed call outside any loop.
    """

    node: str
    time: int
    chain: tuple[Raised, ...]
    others: tuple[str, ...] = ()
    is_routine: bool = False
    is_minor: bool = False

    @property
    def raised(self) -> Raised:
        """The last exception of the chain."""
        return self.chain[-1] if self.chain else Raised("")


class Parts(msgspec.Struct, frozen=True, omit_defaults=True):
    """The parts of a failure's text.

    Attributes:
        message: The observed behavior.
        traceback: Python's own traceback, or the last output of a node that has exited.
        tasks: The tasks that raised an exception or were waiting.
        output: The nodes' warnings and last printed lines, below a heading.
    """

    message: str
    traceback: str = ""
    tasks: str = ""
    output: str = ""

    @property
    def text(self) -> str:
        """The whole text."""
        return "\n".join(filter(None, [self.message, self.traceback, self.tasks, self.output]))

    def without_output(self) -> Parts:
        """Return a copy for a page or a file that shows the output elsewhere."""
        return Parts(self.message, self.traceback, self.tasks)


class Action(enum.Enum):
    """What a node or a client did in an event that a check rejected.

    Attributes:
        SENT: It sent a wrong request or reply.
        RECEIVED: An input had no effect, or the wrong one. The input is a message, the test's call
            of a method, or a restart that should have recovered some state.
        RETURNED: An operation, or a method that the test called, returned a wrong result or none.
        TOLD: It notified the test of something wrong, such as a command that it applied.
        WROTE: It changed a file wrongly.
    """

    SENT = "sent"
    RECEIVED = "received"
    RETURNED = "returned"
    TOLD = "told"
    WROTE = "wrote"


class Rejected(msgspec.Struct, frozen=True, omit_defaults=True):
    """An event that a check rejected, from which the search for the faulty line begins.

    Attributes:
        action: The kind of the event.
        node: The ID of the node or client that acted.
        time: The event's time in microseconds. For an operation of the history that has returned,
            it is the time of the return. For any other call, it is the time of the call.
        message: The number of the message that was sent or received.
        operation: The index in the history of the operation that returned.
        event: For an event without a message or an operation, its index in the trace. It tells
            apart the notifications of one step, which have the same time.
    """

    action: Action
    node: str
    time: int
    message: int | None = None
    operation: int | None = None
    event: int | None = None


class Failure(msgspec.Struct, frozen=True, omit_defaults=True):
    """The facts about a failed run. A field is empty if the check cannot know its value.

    Attributes:
        kind: The kind of the failure.
        rule: The rule that the program broke.
        expected: The requirement that the failed check enforces, in one sentence.
        guarantee: For a safety failure, a phrase that follows "breaks", such as "mutual exclusion".
        involved: The IDs of the nodes and clients that the failure concerns. They may be correct.
        at_fault: The ID of the node or client that broke the rule.
        files: The student's files that make up the program at fault, even if its node is unknown.
        faults: Descriptions of the faults that the test had just injected, oldest first.
        warning: The first warning about the program, such as a value that is not JSON.
        exception: The type of an unexpected exception in the program or in a background task.
        stub: The unfinished method that raised that exception.
        details: Values that the lab's diagram highlights, such as a log index or a shard.
        suspects: If the node at fault is unknown, some IDs for each program that may be at fault.
        moment: The time in microseconds at which the node at fault made the mistake.
        script: The steps of a generated scenario up to the failure.
        cases: The labels of the active variant and test cases, with which the message begins.
        subjects: The keys, file names or numbers that the failure concerns. A diagram prefers the
            events that have them.
        stub_place: The location of `stub`, such as "kv/server.py:12".
        missed_reset: If a timer fired too early, the node and the time of the last message that
            should have restarted it. `rejected` supersedes it, and has that message too.
        traceback: The exception that ended the run or a client's operation, or an infinite loop's stack.
        failed_tasks: The exceptions that had ended tasks or timers' callbacks, likeliest cause first.
        parts: The parts of the failure's text.
        clause: The title of the special case of `rule` that the program broke.
        missing_file: A file of a lower lab, which the test needs and the student does not have.
        rejected: The events of the student's nodes that the check rejected, the most important first.
    """

    kind: Kind
    rule: Rule | None = None
    expected: str = ""
    guarantee: str = ""
    involved: tuple[str, ...] = ()
    at_fault: str = ""
    files: tuple[str, ...] = ()
    faults: tuple[str, ...] = ()
    warning: str = ""
    exception: str = ""
    stub: str = ""
    details: dict[str, int | str] = {}
    suspects: tuple[tuple[str, ...], ...] = ()
    moment: int | None = None
    script: tuple[str, ...] = ()
    cases: tuple[str, ...] = ()
    subjects: tuple[str, ...] = ()
    stub_place: str = ""
    missed_reset: tuple[str, int] | None = None
    traceback: Traceback | None = None
    failed_tasks: tuple[Traceback, ...] = ()
    parts: Parts | None = None
    clause: str = ""
    missing_file: str = ""
    rejected: tuple[Rejected, ...] = ()


def case_prefix(cases: Sequence[str]) -> str:
    """Return the start of a failure message in these test cases, such as "[after a restart] "."""
    return f"[{'; '.join(cases)}] " if cases else ""
