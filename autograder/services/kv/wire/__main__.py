"""The command that regenerates the Python code for `kv.proto`."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[4]
DIRECTORY = Path(__file__).resolve().parent.relative_to(REPOSITORY)
HEADER = "# mypy: ignore-errors\n"
_GENERATED_FILES = ("kv_pb2.py", "kv_pb2.pyi", "kv_pb2_grpc.py")
# Runtimes reject code from a newer generator, so this is the oldest grpcio in pyproject.toml.
_TOOLS = ("--python=3.11", "--with=grpcio-tools==1.49.1", "--with=setuptools<80")


def generate(target: Path) -> list[Path]:
    """Generate the code under `target`, which acts as the repository root, and return the files."""
    kinds = [f"--{kind}_out={target}" for kind in ("python", "pyi", "grpc_python")]
    python = [sys.executable, "-m", "uv", "run", "--isolated", "--no-project", *_TOOLS, "python"]
    protoc = [*python, "-m", "grpc_tools.protoc", f"-I{REPOSITORY}"]
    subprocess.run([*protoc, *kinds, str(REPOSITORY / DIRECTORY / "kv.proto")], check=True)
    files = [target / DIRECTORY / name for name in _GENERATED_FILES]
    for file in files:
        file.write_text(HEADER + file.read_text(encoding="utf-8"), encoding="utf-8")
    return files


if __name__ == "__main__":
    generate(REPOSITORY)
