"""A server whose election timers multiply fails at once, instead of using minutes of CPU time."""

import pytest

from autograder.suites.raft.checks.livelock import LivelockDetector
from autograder.testing import Violation


def campaign(interval):
    detector = LivelockDetector()
    for term in range(300):
        for _ in range(20):  # its peers, and retries
            detector.check_election("n1", term, term * interval)


def test_only_elections_far_faster_than_any_legal_timeout_fail():
    campaign(20_000)
    with pytest.raises(Violation, match="n1 started 100 elections in 495 ms"):
        campaign(5_000)
