"""The pictures of the `shards` lab's runs.

observer.py   the stored configuration and the groups' shards, for the game, the stage and the diagram
holdings.py   the shards and keys of each group, as its replies report them
grid.py       the grid of groups by shard, and the narration of its changes
labels.py     the labels of the messages
stage.py      a test's stage
diagram.py    the additions to the sequence diagram
play.py       the game
"""
