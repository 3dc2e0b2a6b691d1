"""The pictures of a run, which no verdict depends on."""
