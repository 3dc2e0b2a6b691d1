"""Transactions that book an operating room. The table maps each patient to an hour."""


def search(table: dict[str, int], hour: int) -> list[str]:
    """Return the patients who are booked for an hour."""
    return sorted(patient for patient in table if table[patient] == hour)


class CheckRows:
    """A booking that aborts if a row that it read has changed."""

    def __init__(self, table: dict[str, int], patient: str, hour: int) -> None:
        self.table, self.patient, self.hour = table, patient, hour
        self.found = search(table, hour)

    def is_valid(self) -> bool:
        return all(self.table.get(row) == self.hour for row in self.found)

    def commit(self) -> str:
        if not self.is_valid():
            return "aborted"
        if self.found:
            return "occupied"
        self.table[self.patient] = self.hour
        return "booked"


class CheckSearch(CheckRows):
    """A booking that aborts if its search would now find different rows."""

    def is_valid(self) -> bool:
        return search(self.table, self.hour) == self.found
