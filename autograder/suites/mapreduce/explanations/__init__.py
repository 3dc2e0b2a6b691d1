"""The search for the mistake behind a failed job. It changes no verdict, rule or kind.

A check sees only a symptom, such as a missing output file, which either program could have caused.
`causes.py` lists the mistakes that can explain each symptom, and reports the first mistake that the run
shows. File operations, calls and exits have the same meaning in every design. The contents of
messages count only if the job uses the provided ones, so other designs get fewer accusations.
"""
