"""The rules of the `storage` handout, and the requirements that the suite's checks cite."""

from autograder.failure import Rule

VERSIONS = Rule("storage", "Versions", 1)
THE_FILE = Rule("storage", "The file", 2)
DURABILITY = Rule("storage", "Durability", 3)
CORRUPTION = Rule("storage", "Corruption", 4)
EXCLUSIVE_ACCESS = Rule("storage", "Exclusive access", 5)
ERRORS = Rule("storage", "Errors", 6)
