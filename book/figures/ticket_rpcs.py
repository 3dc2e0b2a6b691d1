"""The RPCs of the ticket shop in `race_condition/ticket.py`, with the seat's status after each one."""

from autograder.testing import Verdict
from book.figures.drawing import Tone
from book.figures.exchanges import exchanges
from book.figures.page import Figure
from book.figures.rpc_drawing import Arrow, Result, Rpc, Server, draw_rpcs
from book.figures.runs import Run


def ticket_rpcs(run: Run) -> Figure:
    """Draw two customers' purchases. Any other run, or failure, gets its full message diagram."""
    calls = exchanges(run, ("check_seat", "reserve_for"), clients=2)
    purchases = sorted(run.outcome.history, key=lambda each: each.returned or 0)
    sold = [each for each in purchases if each.result]
    passed = run.outcome.verdict is Verdict.PASS
    if {each.reply.type for each in calls} != {"seat_is"} or not (passed or sold[1:]):
        return run.figure()
    rows: list[Rpc | Result] = []
    before = "free"
    for client, request, reply, *_ in calls:
        status, name = reply.body["status"], request.body.get("name")
        note = "overwrites the\nfirst sale" if before not in ("free", status) else ""
        tone: Tone = "key" if note else "plain"
        arrow = Arrow(f"ReserveFor({name})" if name else "CheckSeat", tone)
        state = status.replace("to ", "to\n", 1)
        rows.append(Rpc(client, arrow, Arrow(status, tone), state, tone, note, tone))
        before = status
    for each in purchases:
        words = "gets a ticket" if each.result else "gets no ticket"
        rows.append(Result(each.client, words, "for the same seat" if each in sold[1:] else ""))
    names = {client: run.names.get(client, client) for client in sorted(row.client for row in rows)}
    return draw_rpcs(rows, names, Server(width=64), passed)
