"""Tests of the public address, the release steps and the scripts of CI. None needs the internet."""
