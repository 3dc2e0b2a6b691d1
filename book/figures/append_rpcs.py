"""One client's numbered appends and their duplicates, with the server's state after each one."""

import json

from autograder.base.error_codes import ErrorTable
from autograder.cluster.states import States
from autograder.cluster.trace import Message
from autograder.testing import Verdict
from book.figures.drawing import Tone
from book.figures.exchanges import Exchange, exchanges
from book.figures.page import Figure
from book.figures.rpc_drawing import Arrow, Rpc, Server, draw_rpcs
from book.figures.runs import Run

SERVER = Server(x=248, width=160)
_ERRORS = ErrorTable("exactly_once")


def journal_rpcs(run: Run) -> Figure:
    """Draw the appends to a journal, which must have run with `show`.

    A handler that waits gets one row for its request and another for its reply. A run that does not
    fit gets its full message diagram.
    """
    calls = [each for each in exchanges(run, ("append", "read"), 1) if each.request.type != "read"]
    states, passed = run.outcome.states, run.outcome.verdict is Verdict.PASS
    is_checked = passed or run.outcome.evidence
    if not states or not is_checked or {each.reply.type for each in calls} != {"appended"}:
        return run.figure()
    rows: list[tuple[int, Arrow | None, Arrow | None]] = []
    for call in calls:
        request, reply = _request(call, calls), Arrow(f"Appended({call.reply.body['place']})")
        if states.step_at(call.arrived) == states.step_at(call.replied):
            rows.append((call.arrived, request, reply))
        else:
            rows += [(call.arrived, request, None), (call.replied, None, reply)]
    rows.sort(key=lambda row: row[0])
    drawn = [_journal_row(states, calls[0], *row) for row in rows]
    return draw_rpcs(drawn, {calls[0].client: "Writer"}, SERVER._replace(name="Journal"), passed)


def _journal_row(
    states: States, call: Exchange, now: int, request: Arrow | None, reply: Arrow | None
) -> Rpc:
    fields, step = states.owners[call.request.dest].children, states.step_at(now)

    def items(name: str) -> list[str]:
        children = fields[name].children.values() if name in fields else ()
        return [text for each in children if (text := each.text(step))]

    lines = items("lines")
    table = [f"table: {entry.replace('place=', '')}" for entry in items("table")]
    tone: Tone = request.tone if request else "plain"
    if len(set(lines)) < len(lines):
        tone = "wrong"
    state = "\n".join([*(table or ["table: empty"]), *(lines or ["no lines"])])
    return Rpc(call.client, request, reply, state, tone)


def session_rpcs(run: Run) -> Figure:
    """Draw a passing run of the lab's server. Any other run gets its full message diagram.

    The server may be the reader's, whose attributes are unknown, so the state follows from its replies.
    """
    calls = exchanges(run, ("append", "get"), clients=1)
    if not calls or run.outcome.verdict is not Verdict.PASS:
        return run.figure()
    rows, value, latest = [], "", 0
    for call in calls:
        body, request = call.request.body, _request(call, calls)
        if call.reply.type != "error" and body["number"] > latest:
            value, latest = value + body.get("value", ""), body["number"]
        reply = Arrow(_reply_label(call.reply), request.tone)
        state = f"latest request: #{latest}\n{json.dumps(value)}"
        rows.append(Rpc(call.client, request, reply, state, request.tone))
    return draw_rpcs(rows, {calls[0].client: "Clerk"}, SERVER, passed=True)


def _request(call: Exchange, calls: list[Exchange]) -> Arrow:
    number = call.request.body["number"]
    if call is next(each for each in calls if each.request.body["number"] == number):
        return Arrow(f"{call.request.type.title()} #{number}")
    return Arrow(f"duplicate of #{number}", "key")


def _reply_label(reply: Message) -> str:
    if reply.type == "error":
        return _ERRORS.name(reply.body["code"])
    return reply.type.title().replace("_", "")
