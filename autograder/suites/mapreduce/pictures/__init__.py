"""The pictures of the `mapreduce` lab's runs.

observer.py  which worker has worked on which task
labels.py    the labels of the messages, and the rule for which of them are polls
stage.py     a test's stage
play/        the game
"""
