"""The machine's trouble never fails a run, and a program's own trouble always does.

Each test causes the trouble from inside a run, at a fixed point of it, and only in its own processes.
"""
