"""The pictures of Raft's runs.

No picture reads a log, so each works for any design. One observer infers the terms and logs from the
trace, and turns each change into a fact. The game, a test's stage and the diagram all draw from it.

observer.py   each server's term, role and log, from the trace and in a game also from its status
logs.py       the model of one log, which distinguishes confirmed entries from unconfirmed ones
facts.py      the changes that the observer reports
finished.py   the observer of a finished run, which knows what became of each command
labels.py     the names of commands, entries and messages
stage.py      a test's stage, whose table of logs is in log_table.py
diagram/      the additions to the sequence diagram
play/         the game
"""
