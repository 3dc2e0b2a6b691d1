"""The log of a run: its printed lines, messages, operations and faults, as text and as a table.

With `-s` or `--logs`, but never in grading, a cluster keeps a `Transcript` of the nodes' output. This
package merges it with the trace and the history. The viewer's Log shows the table.

Output must not change a run. It is therefore not part of the trace, log records are stamped without
advancing the node's clock, and a printed line wakes a waiting test only if that test has read the
node's output. Each inline node has its own loggers. A node buffers its output until the step ends, so a
cluster with a transcript requests that buffer with a signal before it kills a stuck node.
"""
