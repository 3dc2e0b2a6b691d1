"""Hosts, which run a node and carry its messages. Lab solutions import nothing from here.

Under the autograder, `zygote` forks a process for each node, and `child_main` sandboxes that process
and loads the program. The node then runs on a `virtual_loop` and exchanges `control` frames with the
cluster. Start reading at `child_main`.

Without the autograder, nodes run in real time on a standalone host: `local` (tasks in one event
loop), `tcp`, or `stdio` (under Maelstrom). `launchers` starts and kills the nodes of a real job.

In virtual time, `time.sleep` and the clocks of `time` and `datetime` follow the cluster's clock, and a
blocking call blocks the whole node, as on a real machine. Time cannot freeze: each read advances a
clock, and a program is moved forward after 1,000 reads, or after 1,000 turns of its event loop without
a wait. Threads, processes and sockets never hang, but raise an error that names the alternative.
In a game, the order of sets and the results of `hash` are fixed too (`portable`).

A node reports an unretrieved exception as soon as it is idle, so that a later crash does not lose it,
and withdraws it if the program retrieves it (`failed_tasks`). With each exception, it sends the frames in
the program as data (`tracebacks`), and a fact such as the keys that a dictionary has (`exception_hints`).

`state_recorder` records attributes. It looks for changes after each line that stores an attribute or
item, or names a method such as `append`. A change that a library makes under another name has no line,
or that of the next such line. A constructor's object cannot be reached yet, so its fields are traced to
the last statement that assigned them. `call_recorder` keeps the `statements` in the order in which they
ran, with the values that they read (`read_values`) and the `causes` of calls and messages.
"""
