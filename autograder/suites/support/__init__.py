"""The code that several suites share.

| Package | Contents |
|---|---|
| `operations` | an operation with a deadline, the checks of its outcome, and its messages |
| `clerks` | handles for a clerk, fake clerks, and the contract and walk that clerks share |
| `stores` | the fake store, the stores' models, and the walk and checks that their servers share |
| `groups` | replica groups on the fake Raft or the fake log, with manual or automatic elections |
| `own_layers` | groups on the student's own lower layers, and the monitors of those layers |
| `scenarios` | random walks, pauses and task races, and their steps in words |
| `explanations` | the evidence and the blame that several labs give for a failed run |
| `pictures` | the moves, labels and narration of several labs' games |
| `apps` | the fakes and wrappers that run inside nodes; traces contain their paths |

`marks.py` skips a test on a host or a clock that cannot run it.

Some fakes resemble parts of solutions, so a handout has only the files that its labs need
(`course/distribution/suite_files.py`). Keep general helpers out of the fakes' modules, import nothing
in an `__init__.py`, and name a program of `apps/` by its whole path from `suites/`.
"""
