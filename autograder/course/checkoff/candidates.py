"""Selection of the mutations that could make a good question, judging only by the code."""

from __future__ import annotations

import ast
import re
from dataclasses import replace

from autograder.base.catalog import GIVEN
from autograder.course.checkoff.mutations import Kind, Mutation, Source

MAX_LINES, MAX_CHARACTERS = 5, 200  # of the changed code, so that four questions fit on a page
# Removing one of these calls changes nothing, or merely makes a loop busy.
_INCIDENTAL_CALL = re.compile(r"(await )?(print|[\w.]*\.(debug|info|warning|error|sleep))\(")
_SIDE_EFFECT = re.compile(r"\b(await|next|pop\w*|random)\b")


def candidates(source: Source) -> list[Mutation]:
    """Return the mutations of the code that the student wrote, except those that teach nothing."""
    stub = GIVEN / source.file
    text = stub.read_text(encoding="utf-8") if stub.is_file() else ""
    provided = {(each.function.name, each.old) for each in Source(source.file, text).mutations()}
    mutations = source.mutations()
    loops = [each for each in mutations if each.kind is Kind.LOOP]
    in_loop_condition = {node for loop in loops for node in ast.walk(loop.node)}
    return [
        _keep_effects(each)
        for each in mutations
        if (each.function.name, each.old) not in provided
        and each.node not in in_loop_condition
        and _is_instructive(each)
    ]


def _keep_effects(mutation: Mutation) -> Mutation:
    """Make a constant condition keep its calls: `if await store(x)` must still store `x`."""
    parts = [mutation.node, *getattr(mutation.node, "values", [])]
    operands = (part.operand if isinstance(part, ast.UnaryOp) else part for part in parts)
    has_effects = any(isinstance(node, ast.Await) for node in ast.walk(mutation.node)) or any(
        isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) for node in operands
    )
    if mutation.kind not in (Kind.CONDITION, Kind.CLAUSE) or not has_effects:
        return mutation
    new = f"(({mutation.old}) {'or True' if mutation.constant else 'and False'})"
    return replace(mutation, new=new, kind=Kind.RESULT)


def _is_instructive(mutation: Mutation) -> bool:
    """Return False for a change that is hard to read, or whose usual effect is a Python error."""
    if mutation.old.count("\n") >= MAX_LINES or len(mutation.old) > MAX_CHARACTERS:
        return False
    if any(isinstance(node, ast.NamedExpr) for node in ast.walk(mutation.node)):
        return False
    match mutation.node:
        # The condition around a `return` is the better question.
        case ast.Constant() | ast.Return():
            return False
        case ast.BoolOp(operator):  # dropping one clause asks about one rule, unlike dropping all
            return mutation.constant != isinstance(operator, ast.And)
        case ast.Assign(targets):
            names = (part for target in targets for part in getattr(target, "elts", [target]))
            is_local = any(isinstance(name, ast.Name) for name in names)
            return not is_local and mutation.function.name != "__init__"
        case ast.Expr():
            return not _INCIDENTAL_CALL.match(mutation.old)
        case ast.Call() if mutation.kind is Kind.BOUND:  # the probe evaluates an argument twice
            return not _SIDE_EFFECT.search(mutation.old)
    return True
