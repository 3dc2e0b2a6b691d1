"""The log and the state of each replica of the ticket office's till."""

from collections.abc import Sequence

from autograder.cluster.member import Member
from autograder.testing import Cluster
from book.figures.drawing import WIDTH, Canvas, Tone
from book.figures.page import Figure
from book.figures.steps import Step

TOP, ROW, BOX = 22, 46, 38
LOG_LEFT, LOG_WIDTH, TILL_X, TILL_WIDTH = 22, 204, 283, 92


async def tills(cluster: Cluster, offices: Sequence[Member], event: str) -> Step:
    """Return each server's number of payments and, if it has one, its deduplication table."""
    state = {office.id: "down" for office in offices}
    tones: dict[str, Tone] = dict.fromkeys(state, "quiet")
    has_failed_over = not all(office.running for office in offices)
    for office in (office for office in offices if office.running):
        till = await cluster.ask(office, "state")
        payments = len(till["payments"])
        table = [f"table: #{number}" for number in till.get("last", {}).values()]
        state[office.id] = "\n".join([f"payments: {payments}", *table])
        tones[office.id] = "key" if table and has_failed_over else "plain"
        if payments > 1:
            tones[office.id] = "wrong"
    return Step(event, state, tones)


async def logs_and_tills(cluster: Cluster, offices: Sequence[Member]) -> Figure:
    """Draw a row for each server: the committed payments in its log, and the till that they produce."""
    _, state, tones = await tills(cluster, offices, "")
    canvas, lines = Canvas(TOP + ROW * len(offices)), []
    canvas.label((LOG_LEFT, 11), "Log", anchor="start", bold=True)
    canvas.label((TILL_X, 11), "Till", bold=True)
    for number, office in enumerate(offices):
        y = TOP + ROW * (number + 0.5)
        canvas.label((0, y), office.id, anchor="start", bold=True)
        if not office.running:
            canvas.box(
                ((LOG_LEFT + WIDTH - 1) / 2, y), (WIDTH - 1 - LOG_LEFT, BOX), "down", "quiet"
            )
            lines.append(f"{office.id}: down")
            continue
        entries = (await cluster.ask(office, "state"))["entries"]
        labels = [f"{index}: Ann pays\nterm {term}" for index, term in entries]
        width = LOG_WIDTH / max(2, len(labels))
        for slot, label in enumerate(labels):
            center = LOG_LEFT + width * (slot + 0.5) - 2, y
            canvas.box(center, (width - 4, BOX), label, "second" if slot else "first")
        if labels:
            canvas.arrow((LOG_LEFT + width * len(labels) - 4, y), (TILL_X - TILL_WIDTH / 2, y))
        canvas.box((TILL_X, y), (TILL_WIDTH, BOX), str(state[office.id]), tones[office.id])
        parts = [*(f"entry {label}" for label in labels), str(state[office.id])]
        lines.append(f"{office.id}: {'; '.join(parts)}".replace("\n", ", "))
    return canvas.figure("\n".join(lines))
