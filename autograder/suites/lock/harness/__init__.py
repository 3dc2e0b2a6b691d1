"""The harness, which starts and drives the nodes under test and their partners."""
