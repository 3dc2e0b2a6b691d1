"""An ordinary week of grading, in which nothing goes wrong."""
