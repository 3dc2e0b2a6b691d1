"""Generated scenarios for any lab: random walks, pauses and task races."""
