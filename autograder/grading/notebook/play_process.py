"""The subprocess that replays a notebook's games, so that an infinite loop can be stopped."""

TIME_LIMIT = 30.0  # real seconds per replay
