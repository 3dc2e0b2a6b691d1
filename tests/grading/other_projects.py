"""Three unrelated projects whose names resemble the course's. Each maps its paths to their contents."""

PASSES = "def test_it(): pass\n"

# Directories and files that are named like labs.
DATABASE = {
    "course.toml": "[labs.lock]\nroom = 101\n",
    "kv/server.py": '"""Not this:\nfrom labs.node import Node\n"""\nfrom kv.messages import Get\n',
    "kv/test_server.py": PASSES,
    "labs/raft/raft.py": "# from labs.node import Node\n",
    "storage/__init__.py": "ENGINE = 'btree'\n",
    "tests/lock/lock.py": "import threading\n",
    "tests/lock/test_mutex.py": PASSES,
    "tests/storage/test_upload.py": "def test_engine():\n    from storage import ENGINE\n",
    "pytest.ini": "[pytest]\npythonpath = .\n",
}

# Options, settings, markers and fixtures with our names, and its own way to run coroutines.
SCHEDULER = {
    "pytest.ini": """
[pytest]
addopts = --strict-markers --strict-config --host example.org
pythonpath = .
filterwarnings = error
seeds = many
markers =
    points
    optional
""",
    "machines.py": "import pytest\n@pytest.fixture\ndef cluster(): return [1, 2, 3]\n",
    "conftest.py": """
import asyncio, functools, inspect

pytest_plugins = ["machines"]

def pytest_addoption(parser):
    parser.addini("seeds", "")
    for name in ("--seed", "--host", "--root", "--logs"):
        parser.addoption(name, default="theirs")

def pytest_runtest_call(item):  # like pytest-asyncio's auto mode
    if inspect.iscoroutinefunction(test := item.obj):
        item.obj = functools.wraps(test)(lambda **fixtures: asyncio.run(test(**fixtures)))
""",
    "tests/test_scheduler.py": """
import gc, pytest

ORDER = []

@pytest.mark.optional
def test_options(pytestconfig):
    ORDER.append(1)
    option = pytestconfig.option
    assert (option.seed, option.root, option.host) == ("theirs", "theirs", "example.org")
test_options.optional = True

@pytest.mark.points(3)
def test_size(cluster):
    assert len(cluster) == 3 and ORDER

async def test_coroutine(cluster):
    assert cluster == [1, 2, 3]

@pytest.mark.parametrize("cluster", ["east"])
async def test_parameter(cluster):
    assert cluster == "east"

def test_garbage_collector():
    assert gc.get_freeze_count() < 1000 and gc.get_threshold()[0] < 10_000

def test_report():
    pytest.fail("as intended", pytrace=False)
""",
}

# Packages with our names.
OTHER_COURSE = {
    "autograder/__init__.py": "",
    "autograder/testing.py": "POINTS = 10\n",
    "labs/__init__.py": "",
    "labs/node.py": "class Node: next = None\n",
    "labs/lock/lock.py": "from labs.node import Node\n",
    "tests/__init__.py": "",
    "tests/test_lists.py": """
from autograder.testing import POINTS
from labs.lock.lock import Node

def test_list():
    assert Node.next is None and POINTS == 10
""",
}
