"""A search for a subject finds the chapter that teaches it first, and quotes no figure."""

from __future__ import annotations

import json

from autograder.course.stubs.notebook import pages_in
from book.tooling.contents import REFERENCE_PARTS, fold_of
from tests.book.site import contents

SUBJECTS = {
    "why_distribute": ["why distribute", "tail latency"],
    "puzzles": ["puzzles"],
    "networks": ["RPC", "timeouts", "retry", "idempotent", "at least once"],
    "asyncio": ["asyncio", "event loop", "coroutines"],
    "gossip_begin": ["first lab", "warm-up"],
    "failure_models": ["failure detector", "failure models", "two generals"],
    "linearizability": ["linearizability", "linearizable", "linearisability", "Linearisable"],
    "kv": ["key/value store", "key-value store"],
    "lock": ["lock", "distributed locks", "mutual exclusion"],
    "lease": ["leases", "fencing token"],
    "exactly_once": ["exactly once", "exactly-once", "deduplication"],
    "storage": ["storage", "fsync", "write-ahead log", "durability"],
    "order": ["logical clocks", "vector clocks", "Lamport clock", "happens-before"],
    "primary_backup": ["primary-backup", "chain replication"],
    "raft": ["Raft", "lab 3", "leader election", "consensus"],
    "raft_log": ["log replication", "AppendEntries", "Leader Completeness"],
    "raft_crashes": ["persistent state", "Raft crashes"],
    "raft_snapshots": ["snapshots", "log compaction"],
    "paxos": ["Paxos", "FLP"],
    "replicated": ["replicated state machine", "state machine replication", "fault tolerance"],
    "production_raft": ["Raft in production", "membership changes"],
    "shards": ["sharding", "shards"],
    "twopc": ["two-phase commit", "Two Phase Commit", "2PC", "atomic commit", "saga", "outbox"],
    "partitioning": ["partitioning", "consistent hashing", "hot keys"],
    "byzantine": ["Byzantine", "Byzantine fault tolerance", "PBFT"],
    "gossip": ["gossip", "reliable broadcast", "eventual consistency"],
    "gossip_cost": ["cost of broadcast", "latency"],
    "replicas": ["CRDT", "CRDTs", "collaborative editing"],
    "gossip_counters": ["counters"],
    "cap": ["CAP", "CAP theorem"],
    "quorum": ["quorum", "ABD", "read repair"],
    "causal": ["causal consistency", "ordered broadcast"],
    "gossip_log": ["Kafka"],
    "isolation": ["transactions", "serializability", "snapshot isolation", "write skew", "phantom"],
    "gossip_transactions": ["totally available transactions"],
    "mapreduce": ["MapReduce"],
    "streams": ["Chandy-Lamport", "stream processing", "consistent cut"],
    "caches": ["caches", "Memcached"],
    "overload": ["overload", "retry storm", "backpressure", "load shedding"],
    "case_studies": ["GFS", "ZooKeeper"],
    "spanner": ["Spanner", "TrueTime", "safe time"],
    "testing": ["testing", "model checking"],
    "real_store": ["run it for real", "throughput", "group commit", "pipelining"],
    "project": ["final project"],
}
LOOKUPS = {
    "two-phase commit lab": "twopc_lab.html",
    "lab 1": "mapreduce_lab.html",
    "lab 2": "kv_lab.html",
    "lab 3B": "raft_log_lab.html",
    "lab 4": "replicated_lab.html",
    "lab 4A": "replicated_lab.html",
    "kvraft": "replicated_lab.html",
    "6.824 lab 5": "shards_lab.html",
    "lab 5": "shards_lab.html",
    "Raft lab": "raft_lab.html",
    "install": "gossip_begin.html#installation",
    "installation": "gossip_begin.html#installation",
    "spawn": "api_node.html#labs.node.Node.spawn",
    "lecture videos": "readings.html",
    "glossary": "glossary.html",
    "node.call": "api_node.html#labs.node.Node.call",
    "CallTimeout": "api_node.html#labs.node.CallTimeout",
    "Gradescope": "instructors_gradescope.html",
}
BRITISH = {
    "serialisability": "serializability",
    "clock synchronisation": "clock synchronization",
    "neighbours": "neighbors",
    "acknowledgement": "acknowledgment",
    "data centre": "data center",
    "cancelled": "canceled",
}
# Runs each search as a new page would. Sphinx shows the first result at once, and the rest later.
FIRST_RESULTS = """(queries) => {
  DOCUMENTATION_OPTIONS.SHOW_SEARCH_SUMMARY = false; // or each result would fetch its page
  return Object.fromEntries(queries.map((q) => {
    history.replaceState(null, "", `?${new URLSearchParams({ q })}`);
    Search.init();
    return [q, Search.output.querySelector("a")?.getAttribute("href")];
  }));
}"""


def test_every_teaching_chapter_has_subjects():
    parts = [part for part in contents()["parts"] if fold_of(part) not in REFERENCE_PARTS]
    assert {name for name in pages_in({"parts": parts}) if not name.endswith("_lab")} == {*SUBJECTS}


def test_subject_finds_its_chapter_first(tab):
    expected = {query: f"{page}.html" for page, queries in SUBJECTS.items() for query in queries}
    tab.open("search.html")
    found = tab.page.evaluate(FIRST_RESULTS, [*expected, *LOOKUPS])
    assert tab.page.evaluate(FIRST_RESULTS, ["constructor"])["constructor"]
    assert {query: link and link.partition("#")[0] for query, link in found.items()} == {
        query: link.partition("#")[0] for query, link in (expected | LOOKUPS).items()
    }
    assert {query: found[query] for query in LOOKUPS} == LOOKUPS
    found = tab.page.evaluate(FIRST_RESULTS, [*BRITISH, *BRITISH.values(), "promise"])
    assert all(found[british] == found[word] is not None for british, word in BRITISH.items())
    assert found["promise"]
    tab.open("search.html?q=qqqq")
    tab.page.get_by_text("No page has all of these words").wait_for()


def test_index_has_prose_but_not_figures(site):
    script = (site.html / "searchindex.js").read_text(encoding="utf-8")
    index = json.loads(script.removeprefix("Search.setIndex(").removesuffix(")"))

    def pages_with(word):
        found = index["terms"].get(word, [])
        return {index["docnames"][n] for n in (found if isinstance(found, list) else [found])}

    assert "The cold house" in site.page("networks").select_one(".book-puzzle").get_text()
    assert "networks" in pages_with("thermostat")
    assert "networks" not in pages_with("cold")


def test_excerpts_quote_prose(tab):
    tab.open("search.html?q=two-phase+commit")
    first = tab.page.locator("#search-results li").first
    assert first.locator("a").get_attribute("href") == "twopc.html"
    assert "two-phase commit" in first.locator(".context").inner_text().lower()
    html = (
        '<article><div class="output text_html"><p>term 1, committed</p></div>'
        "<p>Other, uncommitted words.</p><p>An entry is committed.</p></article>"
    )
    excerpt = "(html) => Search.makeSearchSummary(html, ['term', 'commit'], '').textContent"
    assert tab.page.evaluate(excerpt, html) == "An entry is committed."
