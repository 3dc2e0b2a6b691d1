"""Invariants of the course's own `solutions/` and `labs/`."""

import ast
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

PROJECT = Path(__file__).resolve().parents[3]
SOLUTIONS, LABS = PROJECT / "solutions", PROJECT / "labs"
MIN_REVEALING_LENGTH = 25  # shorter lines cannot reveal a solution
HIDDEN_INTERFACE = re.compile(r"(?s)# BEGIN SOLUTION AND INTERFACE.*?# END SOLUTION")

SOURCES = sorted(path.relative_to(SOLUTIONS).as_posix() for path in SOLUTIONS.glob("*/**/*.py"))

Scope = ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef


def test_there_are_solutions_with_regions() -> None:
    assert any("# BEGIN SOLUTION" in text(SOLUTIONS / source) for source in SOURCES)


@pytest.mark.parametrize("source", SOURCES)
def test_a_stub_has_the_public_signatures_of_its_solution(source: str) -> None:
    solution = ast.parse(HIDDEN_INTERFACE.sub("", text(SOLUTIONS / source)))
    stub = ast.parse(text(LABS / source))
    assert list(outline(stub)) == list(outline(solution))


@pytest.mark.parametrize("source", SOURCES)
def test_a_stub_compiles(source: str) -> None:
    compile(text(LABS / source), source, "exec", dont_inherit=True)


@pytest.mark.parametrize("source", SOURCES)
def test_no_line_of_a_region_is_found_in_labs(source: str) -> None:
    inside, _ = divided(text(SOLUTIONS / source))
    revealing = {line.strip() for line in inside if len(line.strip()) >= MIN_REVEALING_LENGTH}
    for line in sorted(revealing):
        if re.fullmatch(r"except \w+ as \w+:", line):
            continue  # generic enough to appear in the node library
        is_provided = line in outside_regions()
        assert is_provided or not leaks(line), f"a line of the solution is in {leaks(line)}: {line}"


def test_no_marker_is_found_in_labs() -> None:
    assert leaks("# BEGIN SOLUTION") == leaks("# END SOLUTION") == []


# --- public interfaces ----------------------------------------------------------------------------


def outline(tree: ast.Module) -> Iterator[str]:
    """Yield each public declaration in a module, with its signature and docstring."""
    yield f"module: {ast.get_docstring(tree, clean=False)!r}"
    yield from declarations(tree, "")


def declarations(node: ast.AST, prefix: str) -> Iterator[str]:
    for child in ast.iter_child_nodes(node):
        if isinstance(child, Scope):
            if is_public(child.name) or is_handler(child):
                yield prefix + signature(child)
                if isinstance(child, ast.ClassDef):
                    yield from declarations(child, f"{prefix}{child.name}.")
        elif isinstance(child, ast.Assign | ast.AnnAssign | ast.AugAssign):
            targets = child.targets if isinstance(child, ast.Assign) else [child.target]
            if any(is_public(name) for target in targets for name in names(target)):
                yield prefix + ast.unparse(child)
        else:
            yield from declarations(child, prefix)


def signature(scope: Scope) -> str:
    """Return a class's or function's decorators, name, parameters or bases, and docstring."""
    bare = ast.parse(ast.unparse(scope)).body[0]
    assert isinstance(bare, Scope)
    bare.body = [ast.Expr(ast.Constant(ast.get_docstring(scope, clean=False)))]
    return ast.unparse(bare)


def names(target: ast.expr) -> Iterator[str]:
    yield from (each.id for each in ast.walk(target) if isinstance(each, ast.Name))


def is_public(name: str) -> bool:
    return not name.startswith("_") or (name.startswith("__") and name.endswith("__"))


def is_handler(scope: Scope) -> bool:
    return any(re.match(r"(\w+\.)*handler\b", ast.unparse(each)) for each in scope.decorator_list)


SAMPLE_MODULE = '''
"""Doc."""
LIMIT: int = 1
class A(B):
    """A doc."""
    field: int = 0
    @handler
    async def _get(self, key: str = "k") -> int:
        """Get doc."""
        return 1
'''


@pytest.mark.parametrize(
    "change",
    [
        "Doc.>Dog.",
        "LIMIT>LAMIT",
        "int = 1>int = 2",
        "B>C",
        "A doc>A dog",
        "field>fold",
        "= 0>= 1",
        "@handler>@handler()",
        "async >",
        "_get>_got",
        "key>kay",
        "str>int",
        '"k">"l"',
        "Get>Got",
    ],
)
def test_an_outline_covers_every_public_declaration(change: str) -> None:
    before, after = change.split(">")
    changed = SAMPLE_MODULE.replace(before, after, 1)
    assert list(outline(ast.parse(changed))) != list(outline(ast.parse(SAMPLE_MODULE)))


def test_an_outline_omits_bodies() -> None:
    changed = SAMPLE_MODULE.replace("return 1", "raise NotImplementedError") + "_private = 1\n"
    assert list(outline(ast.parse(changed))) == list(outline(ast.parse(SAMPLE_MODULE)))


# --- lines inside and outside regions -------------------------------------------------------------


def divided(source: str) -> tuple[list[str], list[str]]:
    """Return the lines inside a file's regions and the lines outside them."""
    sides: tuple[list[str], list[str]] = ([], [])
    outside = 1
    for line in source.split("\n"):
        if re.match(r"\s*# (BEGIN|END) SOLUTION", line):
            outside = int("END" in line.split())
        else:
            sides[outside].append(line)
    return sides


@cache
def outside_regions() -> str:
    return "\n".join(
        "\n".join(divided(content)[1]) if path.suffix == ".py" else content
        for path, content in texts(SOLUTIONS).items()
    )


def leaks(line: str) -> list[str]:
    """Return the files in labs/ that contain a line."""
    return [str(path.relative_to(PROJECT)) for path, found in texts(LABS).items() if line in found]


@cache
def texts(root: Path) -> dict[Path, str]:
    files = (path for path in root.rglob("*") if path.is_file() and path.suffix != ".pyc")
    return {path: text(path) for path in files}


def text(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace")
