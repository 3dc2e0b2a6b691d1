"""The class report: one page with a lab's scores and most often broken rules, to show in a lecture.

Failures that fit several rules are listed by test. The report redraws stored diagrams instead of
rerunning submissions, and drops the nodes' recorded state, which cannot be anonymized.
"""
