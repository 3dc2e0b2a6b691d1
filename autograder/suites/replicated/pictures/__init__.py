"""The pictures of the `replicated` lab's runs.

observer.py   each server's log and values, and the narration of their changes
commands.py   the client's request behind each log entry, whatever the format of the commands
stage.py      a test's stage
play/         the game
"""
