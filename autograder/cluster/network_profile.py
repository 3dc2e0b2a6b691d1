"""Network profiles, which vary the severity of an "unreliable" network between a test's runs.

A network that spreads messages out hides some races that a quiet network exposes, while other bugs
need frequent duplicate requests. So of every three runs, the first uses the usual network, the
second a quiet one and the third a worse one. The seed selects the profile, so a seed always gives
the same run.
"""

from __future__ import annotations

import enum


class NetworkProfile(enum.Enum):
    """The behavior of `Network.unreliable` and `Network.long_reordering` in a run."""

    USUAL = 0  # as in the MIT labs
    QUIET = 1  # no faults
    BAD = 2  # the usual faults, and most replies are also late

    @classmethod
    def of(cls, seed: int) -> NetworkProfile:
        """Return the profile that a seed selects."""
        return cls(seed % len(cls))


def describe_quiet_seed(seed: int | None, runs: int | None) -> str:
    """Return a notice if a user's seed is that of the only run, and turns the random faults off."""
    if seed is None or (runs or 1) > 1 or NetworkProfile.of(seed) is not NetworkProfile.QUIET:
        return ""
    return "This seed turns the random network faults off. A multiple of 3 has them."


def seed_for_run(seed: int, number: int) -> int:
    """Return a seed near `seed` that gives a test's run `number` (from 0) its network profile.

    Runs 0, 1 and 2 get the usual, quiet and bad profiles, and then the cycle repeats.
    """
    return seed - seed % len(NetworkProfile) + number % len(NetworkProfile)
