"""The rules of the `lease` handout, and the requirements that the suite's checks cite."""

from autograder.failure import INVARIANTS, Rule

DURATION = Rule("lease", "Duration", 1)
EXPIRY = Rule("lease", "Expiry", 2)
TOKENS = Rule("lease", "Tokens", 3)
MAYBE = Rule("lease", "Maybe", 4)
RELEASE = Rule("lease", "Release", 5)
CLOCKS = Rule("lease", "Clocks", 6)
POLLING = Rule("lease", "Polling", 7)
NAMES_AND_USAGE = Rule("lease", "Names and usage", 8)
TOKENS_INCREASE = Rule("lease", "Tokens increase", section=INVARIANTS)
A_FORMER_HOLDER_DOES_NO_HARM = Rule("lease", "A former holder does no harm", section=INVARIANTS)
EXPIRY_IS_MEASURED_LOCALLY = Rule("lease", "Expiry is measured locally", section=INVARIANTS)
