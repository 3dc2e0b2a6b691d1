"""The recorded state and code of a run's nodes, apart from the viewer's encoding of them.

`opening` chooses the statements behind a failure, from `rejected_statements` and `last_activity`. `calls`
walks from them through the run, `origins` follows their values, and `code_excerpt` quotes them for a
report. The other modules give the fields as text for a terminal, or for a book's figure.
"""
