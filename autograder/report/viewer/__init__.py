"""The viewer: one recording of a run, one cursor in its time, and the views of that moment."""
