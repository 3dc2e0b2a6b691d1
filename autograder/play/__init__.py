"""Games: a student crashes nodes, sends requests and moves time, and watches their own code react.

A game is a seed and a list of moves. Python replays the moves on the inline host and returns a
recording, so no simulation has to be kept alive, and after an edit the same list runs on the new code.
The stage animates a recording and rewinds it without Python. A move in the past shortens the list.

game.py         `Game`, whose methods are the moves; a lab subclasses it in its suite's `play`
goals.py        the things to try, and the `Director` through which a script shows one
in_flight.py    the messages that a player can drop, hold and release
replay.py       the entry point: a question in, a recording or a file out
moves.py        the validation of a question's moves and options
run.py          one run of the moves, which takes the pictures
prints.py       the nodes' printed output
details.py      the Sequence, the fields and the code, which a player asks for separately
failure.py      the report of a run that has failed
saved_test.py   the moves as a pytest test
shared_page.py  a recording as one HTML file, without anything that reveals the code
examples.py     the stored recordings of our solutions
scripts/        the JavaScript that makes the viewer playable, in the workspace and in a notebook

A game draws from messages and the lab's interfaces, so it looks right for any design. Drawing must
not change the run, because a saved test repeats the run without drawing.
"""
