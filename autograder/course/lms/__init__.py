"""Integration with learning management systems (LMS) such as Canvas, Moodle and Blackboard.

`autograder import` turns a platform's download into one directory per student. Start with
`importing.py`: it groups the files into submissions, matches them to the roster, and writes the
directories. `autograder marks` enters grades into an exported gradebook; start with `gradebook.py`,
and continue with `upload.py`.
`feedback.py` does not trust the numbers in a download's file names: in Moodle they may be a team's ID,
and in Canvas one student may have uploaded another's work.
"""
