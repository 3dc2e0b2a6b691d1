"""Conversion of one solution file into a stub: validation of its regions, then their replacement."""

import ast
import re
import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from autograder.course.stubs.markers import MarkerError, Region, RegionError, find_regions

LINE_LENGTH = 100

Function = ast.FunctionDef | ast.AsyncFunctionDef
Scope = ast.ClassDef | Function
Import = ast.Import | ast.ImportFrom
# Expressions whose variables are local to them.
InlineScope = ast.Lambda | ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp


def stub_source(source: str, filename: str) -> str:
    """Return the stub for a solution file. A file without regions is returned unchanged.

    Raises:
        MarkerError: If a marker is unpaired, nested or misspelled, or if a region is empty, splits
            a statement, or hides a public signature or docstring.
    """
    try:
        lines = source.split("\n")
        cuts = _cuts(list(find_regions(lines)), lines)
    except RegionError as invalid:
        raise MarkerError(filename, invalid.line, invalid.sentence) from None
    except SyntaxError as error:
        raise MarkerError(filename, error.lineno or 1, f"invalid Python: {error.msg}.") from None
    return _splice(lines, cuts) if cuts else source


@dataclass(frozen=True)
class Block:
    """A list of statements in the syntax tree, such as a function body, with its owner and scopes."""

    owner: ast.AST
    statements: list[ast.stmt]
    scopes: tuple[Scope, ...]  # outermost first

    @property
    def in_function(self) -> bool:
        return bool(self.scopes) and isinstance(self.scopes[-1], Function)

    @property
    def is_public(self) -> bool:
        """Whether declarations in this block belong to the file's public interface."""
        local = any(isinstance(scope, Function) for scope in self.scopes[:-1])
        return not local and all(_is_public_name(scope.name) for scope in self.scopes)

    def name_of(self, *inner: str) -> str:
        return ".".join([*(scope.name for scope in self.scopes), *inner])


@dataclass(frozen=True)
class Cut:
    """A solution region to remove from a file, with its statements and the block that contains them."""

    region: Region
    block: Block
    statements: list[ast.stmt]


# --- validation -----------------------------------------------------------------------------------


def _cuts(regions: Sequence[Region], lines: Sequence[str]) -> list[Cut]:
    if not regions:
        return []
    for region in regions:
        if not _code_lines(region, lines):
            raise RegionError(region.begin, "this region is empty.")
    blocks = list(_blocks(ast.parse("\n".join(lines))))
    cuts = [_cut(region, lines, blocks) for region in regions]
    for cut in cuts:
        _reject_hidden_docstring(cut)
        _reject_hidden_name(cut)
        _reject_emptied_block(cut.block, regions)
    return cuts


def _cut(region: Region, lines: Sequence[str], blocks: Sequence[Block]) -> Cut:
    """Find the statements in a region. Raise `RegionError` unless they are complete."""
    code = _code_lines(region, lines)
    for block in blocks:
        statements = [node for node in block.statements if _contains(region, node)]
        whole = code.issubset(line for node in statements for line in _lines_of(node))
        if whole and not any(_splits(region, node) for node in block.statements):
            break
    else:
        raise RegionError(region.begin, "this region must contain whole statements of one block.")
    if statements[0].col_offset != len(region.indent):
        raise RegionError(region.begin, "indent this marker like the statements of its region.")
    return Cut(region, block, statements)


def _code_lines(region: Region, lines: Sequence[str]) -> set[int]:
    """Return the numbers of a region's lines that are neither blank nor comments."""
    between = range(region.begin + 1, region.end)
    return {line for line in between if not re.fullmatch(r"\s*(#.*)?", lines[line - 1])}


def _blocks(node: ast.AST, scopes: tuple[Scope, ...] = ()) -> Iterator[Block]:
    if isinstance(node, Scope):
        scopes = (*scopes, node)
    for _, value in ast.iter_fields(node):
        if isinstance(value, list) and value and isinstance(value[0], ast.stmt):
            yield Block(node, value, scopes)
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, ast.expr):  # an expression contains no statements
            yield from _blocks(child, scopes)


def _lines_of(statement: ast.stmt) -> range:
    """Return a statement's line numbers, including those of its decorators."""
    first = statement.lineno
    if isinstance(statement, Scope) and statement.decorator_list:
        first = statement.decorator_list[0].lineno
    return range(first, (statement.end_lineno or first) + 1)


def _contains(region: Region, statement: ast.stmt) -> bool:
    lines = _lines_of(statement)
    return region.begin < lines[0] and lines[-1] < region.end


def _splits(region: Region, statement: ast.stmt) -> bool:
    lines = _lines_of(statement)
    return (region.begin in lines) != (region.end in lines)


def _reject_hidden_docstring(cut: Cut) -> None:
    owner, first = cut.block.owner, cut.statements[0]
    if not isinstance(owner, ast.Module | Scope) or first is not owner.body[0]:
        return
    if cut.block.is_public and ast.get_docstring(owner) is not None:
        name = cut.block.name_of() or "the module"
        raise RegionError(cut.region.begin, f"this region hides the docstring of {name}.")


def _reject_hidden_name(cut: Cut) -> None:
    if cut.region.hides_interface or cut.block.in_function or not cut.block.is_public:
        return
    for statement in cut.statements:
        for line, name in _public_names(statement):
            name = cut.block.name_of(name)
            raise RegionError(line, f"this region hides {name}, which is public.")


def _public_names(node: ast.AST) -> Iterator[tuple[int, str]]:
    """Yield the line and name of each public declaration in a statement. Imports do not count."""
    if isinstance(node, Scope):
        if _is_public_name(node.name):
            yield node.lineno, node.name
    elif isinstance(node, ast.Name):
        if isinstance(node.ctx, ast.Store) and _is_public_name(node.id):
            yield node.lineno, node.id
    elif not isinstance(node, InlineScope):
        for child in ast.iter_child_nodes(node):
            yield from _public_names(child)


def _is_public_name(name: str) -> bool:
    return not name.startswith("_") or (name.startswith("__") and name.endswith("__"))


def _reject_emptied_block(block: Block, regions: Sequence[Region]) -> None:
    """Reject regions that cover a whole block outside a function, such as a class body.

    Such regions become comments, and a block that has only comments is a syntax error.
    """
    if block.in_function or isinstance(block.owner, ast.Module):
        return
    if all(any(_contains(region, node) for region in regions) for node in block.statements):
        line = _lines_of(block.statements[0])[0]
        raise RegionError(
            line, "the regions would leave this block empty; keep a docstring outside them."
        )


# --- placeholders ---------------------------------------------------------------------------------


def _splice(lines: Sequence[str], cuts: Sequence[Cut]) -> str:
    """Replace each region with its placeholder, keeping the file correctly formatted."""
    stub: list[str] = []
    position = 0
    for cut in cuts:
        stub += lines[position : cut.region.begin - 1]
        position = cut.region.end
        following = "".join(lines[position : position + 1])
        stub += _placeholder(cut) + [""] * _gap(cut.block, following)
    return "\n".join([*stub, *lines[position:]])


def _placeholder(cut: Cut) -> list[str]:
    indent = cut.region.indent
    hint = textwrap.wrap(cut.region.hint, LINE_LENGTH - len(indent) - len("# "))
    if cut.block.in_function:
        code = _raise(cut)
    elif all(isinstance(node, Import) for node in cut.statements):
        code = ["# Your imports here."]
    else:
        code = ["# Your code here."]
    return [indent + line for line in [*(f"# {line}" for line in hint), *code]]


def _raise(cut: Cut) -> list[str]:
    message = f'"{cut.block.name_of()} is not implemented"'
    code = [f"raise NotImplementedError({message})"]
    if len(cut.region.indent + code[0]) > LINE_LENGTH:
        code = ["raise NotImplementedError(", f"    {message}", ")"]
    if any(map(_yields, cut.statements)):
        code.append("yield  # makes this function a generator")
    return code


def _yields(node: ast.AST) -> bool:
    """Return whether a node makes the enclosing function a generator."""
    if isinstance(node, Scope | ast.Lambda):
        return False
    if isinstance(node, ast.Yield | ast.YieldFrom):
        return True
    return any(map(_yields, ast.iter_child_nodes(node)))


def _gap(block: Block, following: str) -> int:
    """Return the number of blank lines needed between a placeholder and the following line."""
    if not re.match(r"\s*(@|class |def |async def )", following):
        return 0
    return 1 if block.scopes else 2
