"""The code that several suites share.

| Modules | Contents |
|---|---|
| `walks`, `pauses`, `scripts` | generated scenarios, and their steps in words |
| `clerk_walk`, `clerk_contract`, `scripted_store` | the walk for a clerk of a replica group |
| `server_walk`, `store_models` | the walk for the server of any store lab, and the models of both walks |
| `leaks`, `cancellation` | a check that a server frees long strings, and calls that are canceled |
| `traffic` | the client operation to which each message belongs |
| `pending`, `requests` | an operation with a deadline, and assertions on its outcome |
| `stalls`, `livelock` | the end of random faults before a deadline, and of a clerk that ignores replies |
| `clerks`, `versioned_clerk` | handles through which a test runs and checks a clerk's operations |
| `symptoms`, `wire` | the observations of shared checks, and the traffic that shows who is at fault |
| `fake_clerk`, `fake_store`, `endpoints` | clients and servers that run inside the test |
| `fake_raft`, `fake_log` | the test's side of the fake Raft, and of the fake log that extends it |
| `group`, `scripted_group`, `simulated_group` | replica groups, with manual or automatic elections |
| `own_layers`, `own_group`, `contracts` | groups on the student's own lower layers, and their monitors |
| `appends`, `rates`, `races`, `marks` | smaller checks, task races and skip conditions |
| `apps/` | the fakes and wrappers that run inside nodes |

Some fakes resemble parts of solutions, so a handout has only the files that its labs need
(`course/distribution/suite_files.py`). Keep general helpers out of the fakes' modules, import nothing
in this file, and name a program of `apps/` by its whole path from `suites/`.
"""
