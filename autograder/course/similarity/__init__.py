"""The export of submissions for similarity detectors, and the search for exact copies.

Submissions are parsed but never executed. Comparing digests takes linear time, and a match has an exact
meaning that an instructor can explain. Fuzzy matching needs thresholds and a viewer, so it is left to
the established detectors.
"""
