"""The Raft-replicated store as real processes over TCP (`autograder store`).

A server is a solution's key/value service on the solution's Raft. Start with `host`, which runs one
server on its data directory, and `raft_proxy`, which sits between the service and Raft. `directory`
checks the data before a server starts, `admission` asks the peers whether it is the right directory,
and `recovery` rebuilds it from the leader. `quota` limits its size, and `group_commit` lets concurrent
commands share an fsync. docs/store.md is the operator's guide.

Any correct solution can run here. Checksums, the directory's identity, logging and stepping down on a
full disk are in the provided journal and in this package, so they add no requirement to the labs.
"""
