"""The viewer: one recording of a run, one cursor in its time, and the views of that moment.

A failed test and a game give the same `Recording`, so one program shows both. Python derives every
fact, and the scripts only draw them and move the cursor.

pages.py       the entry point: a run as one file, or as a figure in a report
recording.py   the format, with `picture`, `tracks` and `traffic` for the stage's part
observing.py   that part of a test's run, from `cast`, `places`, `plain_picture` and a lab's `stage`
details.py     the rest, which a game requests only when it is needed: the Sequence, the Log and the code
code.py        the statements, fields and links; `code_extent` fits them into a page
scripts/       the JavaScript and the style sheets
"""
