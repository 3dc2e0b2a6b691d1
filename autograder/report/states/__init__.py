"""The recorded state and code of a run's nodes, apart from the viewer's encoding of them.

`opening` finds the statements behind a failure, and `origins` follows their values. `code_excerpt` quotes
them for a report. The other modules give the fields as text for a terminal, or for a book's figure.
"""
