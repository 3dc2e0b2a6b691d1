"""Tests of the changes to source code, and of the probes that predict their effect."""

from __future__ import annotations

import ast
import random

import pytest

from autograder.base.catalog import GIVEN, REPOSITORY, own_files
from autograder.course.checkoff.candidates import candidates
from autograder.course.checkoff.mutations import Kind, Source
from autograder.course.checkoff.probes import triggered, with_counter, with_probes

PROGRAM = '''"""A docstring."""
from __future__ import annotations
\f
def vote(state, term, fresh):
    label = "é✓"; state["label"] = label
    print(f"{term < 0}")
    if term < state["term"] or not fresh:
        return False
    state["term"] = max(state["term"], term)
    try:
        state["votes"].remove(term)
    except ValueError:
        pass
    while state["term"] > 100:
        state["term"] -= 1
    return True
'''


def changes(text):
    return [(each.old, each.new) for each in candidates(Source("raft/own.py", text))]


def load(text):
    module = {}
    exec(text, module)
    return module


def test_candidates_omit_locals_output_returns_and_loop_conditions():
    assert changes(PROGRAM) == [
        ('state["label"] = label', "pass"),
        ('term < state["term"]', "False"),
        ('term < state["term"] or not fresh', "True"),
        ("not fresh", "False"),
        ('state["term"] = max(state["term"], term)', "pass"),
        ('max(state["term"], term)', '(state["term"])'),
        ('max(state["term"], term)', "(term)"),
        ('state["votes"].remove(term)', "pass"),
        ("ValueError", "()"),
        ('state["term"] -= 1', "pass"),
    ]


def test_constant_condition_keeps_its_effects():
    text = "async def f(x):\n    if await x.put():\n        pass\n"
    assert {new for _, new in changes(text)} == {
        "((await x.put()) or True)",
        "((await x.put()) and False)",
    }


@pytest.mark.parametrize("rename", ["os.replace(new, final)", "new.rename(final)"])
def test_temporary_path_becomes_the_final_one(rename):
    text = f"def f(final):\n    new = final.with_suffix('.tmp')\n    {rename}\n"
    assert ("final.with_suffix('.tmp')", "(final)") in changes(text)


def test_provided_code_is_not_asked_about():
    for file in own_files():
        assert candidates(Source(file, (GIVEN / file).read_text(encoding="utf-8"))) == []


def test_mutant_behaves_differently_only_if_its_probe_fired(capsys):
    source = Source("raft/own.py", PROGRAM)
    numbers = {mutation: number for number, mutation in enumerate(candidates(source))}
    probed, differed = with_probes(source, numbers), set()

    def behavior(text, term, fresh):
        state = {"term": 5, "votes": [5]}
        try:
            return load(text)["vote"](state, term, fresh), state
        except (ValueError, RuntimeError) as error:
            return type(error)

    for case in [(term, fresh) for term in (4, 5, 6, 102) for fresh in (True, False)]:
        expected = behavior(probed, *case)
        fired = triggered([capsys.readouterr().out])
        assert expected == behavior(PROGRAM, *case)
        for mutation, number in numbers.items():
            if behavior(with_counter(mutation, PROGRAM), *case) != expected:
                assert number in fired, mutation
                differed.add(mutation.kind)
        assert len(fired) < len(numbers)
    assert differed == {Kind.DELETION, Kind.CONDITION, Kind.CLAUSE, Kind.BOUND, Kind.HANDLER}


def test_instrumented_and_mutated_solutions_compile():
    chance = random.Random(0)
    paths = [REPOSITORY / "solutions" / file for file in own_files()]
    paths += sorted((REPOSITORY / "tests/suites/designs").glob("*/*/*.py"))
    for path in chance.sample(paths, 30):
        source = Source("raft/own.py", path.read_text(encoding="utf-8"))
        found = candidates(source)
        for mutation in chance.sample(found, min(len(found), 3)):
            assert mutation.old == ast.get_source_segment(source.text, mutation.node)
            compile(mutation.apply(source.text), path.name, "exec")
            compile(with_counter(mutation, source.text), path.name, "exec")
        compile(with_probes(source, {m: n for n, m in enumerate(found)}), path.name, "exec")
