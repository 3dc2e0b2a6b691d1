"""The files that other accounts can read."""

import stat
from pathlib import Path

_READ = stat.S_IRGRP | stat.S_IROTH
_ENTER = stat.S_IXGRP | stat.S_IXOTH


def open_to(top: Path, accounts: int) -> set[str]:
    """Return the files below a directory that the group (`S_IRWXG`) or others (`S_IRWXO`) can read."""
    files = (path.relative_to(top) for path in top.rglob("*") if path.is_file())
    return {
        str(file)
        for file in files
        if (top / file).stat().st_mode & accounts & _READ
        and all((top / each).stat().st_mode & accounts & _ENTER for each in file.parents[:-1])
    }
