"""Four common ways to write a file. None of them is safe against power failures."""

from durability.notes import FILE, Notes

NEW = "note.new"


class InPlace(Notes):
    """Truncates the file and writes the new contents."""

    def store(self, data: bytes) -> None:
        with self.disk.open(FILE, "wb") as file:
            file.write(data)


class Synced(Notes):
    """Truncates the file, writes it and syncs it."""

    def store(self, data: bytes) -> None:
        with self.disk.open(FILE, "wb") as file:
            file.write(data)
            file.fsync()


class Renamed(Notes):
    """Writes a temporary file, renames it and syncs the directory."""

    def store(self, data: bytes) -> None:
        with self.disk.open(NEW, "wb") as file:
            file.write(data)
        self.disk.replace(NEW, FILE)
        self.disk.sync()


class SyncedAndRenamed(Notes):
    """Writes a temporary file, syncs it and renames it."""

    def store(self, data: bytes) -> None:
        with self.disk.open(NEW, "wb") as file:
            file.write(data)
            file.fsync()
        self.disk.replace(NEW, FILE)
