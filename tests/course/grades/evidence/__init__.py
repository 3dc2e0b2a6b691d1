"""Missing evidence holds a grade, sufficient evidence does not, and each hold can be cleared."""
