"""The recorded states of a run's nodes, as text for a terminal and as the fields of a book's figure."""
