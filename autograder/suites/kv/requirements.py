"""The rules of the `kv` handout, and the requirements that the suite's checks cite."""

from autograder.failure import INVARIANTS, Rule

VERSIONS = Rule("kv", "Versions", 1)
CONDITIONAL_PUTS = Rule("kv", "Conditional puts", 2)
RETRIES = Rule("kv", "Retries", 3)
MAYBE = Rule("kv", "Maybe", 4)
STRINGS = Rule("kv", "Strings", 5)
MEMORY = Rule("kv", "Memory", 6)
OUTCOMES_ARE_ACCURATE = Rule("kv", "Outcomes are accurate", section=INVARIANTS)
READS_ARE_NEVER_STALE = Rule("kv", "Reads are never stale", section=INVARIANTS)
EACH_VERSION_HAS_ONE_VALUE = Rule("kv", "Each version has one value", section=INVARIANTS)
PUTS_ARE_ATOMIC = Rule("kv", "Puts are atomic", section=INVARIANTS)
