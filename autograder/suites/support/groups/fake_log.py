"""The node options that put a lab on the fake log, and its clients on a correct search for the leader.

The fake log extends the fake Raft, so a test controls it through `fake_raft.Server` too.
"""

from autograder.base.catalog import SUITES

FAKE_LOG = {"$class": f"{SUITES}/support/apps/fake_log.py:Log"}
ASK = {"$class": f"{SUITES}/support/apps/leader_search.py:Groups"}
PATIENT_ASK = {"$class": f"{SUITES}/support/apps/leader_search.py:PatientGroups"}
