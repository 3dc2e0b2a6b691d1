"""Games: a student crashes nodes, sends requests and moves time, and watches their own code react.

A game is a seed and a list of moves. Each screen comes from a new replay of all moves on the inline
host, so no simulation has to be kept alive. Undo shortens the list, and after an edit the same list
runs on the new code.

game.py        `Game`, whose methods are the moves; a lab subclasses it in its suite's `play.py`
picture.py     the rows, chips and buttons in which a game describes its state
replay.py      the entry point: a list of moves in, screens out
screen.py      lays out a screen as a tree of `Element`s, which play.css styles
traffic.py     the messages and printed output of the last move
saved_test.py  writes the moves as a pytest test

The notebook's panel and the workspace's tab only keep the moves, and display the tree.

A game draws from messages and the lab's interfaces, so it looks right for any design. Drawing must
not change the run, because a saved test repeats the run without drawing.
"""
