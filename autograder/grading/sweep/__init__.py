"""Seed sweeps, which run each test with more seeds than usual to find rare failures.

With more than three seeds, pytest forks a worker for each core (`RunnerPool`). Workers return no
traces, so the main process repeats the run that it reports.
"""
