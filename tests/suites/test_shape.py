"""Every suite has the places that `autograder/suites/__init__.py` describes, and no others."""

import pytest

from autograder.base.catalog import BUILT_IN, SUITES

PLACES = {"harness", "scenarios", "checks", "explanations", "pictures"}
DECLARATIONS = {"__init__", "requirements", "public", "apps"}


@pytest.mark.parametrize("lab", BUILT_IN)
def test_each_module_is_in_one_of_the_places(lab: str) -> None:
    modules = (path.relative_to(SUITES / lab) for path in (SUITES / lab).rglob("*.py"))
    names = {path.parts[0].removesuffix(".py") for path in modules}
    assert {name for name in names if not name.startswith("test_")} <= PLACES | DECLARATIONS
