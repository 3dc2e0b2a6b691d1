# The nightly checks. Add each line that the soak test prints after FAILED to tests/soak/regressions.txt.
name: soak

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml
    with:
      options: --all

  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with:
          python-version: "3.12"
          cache: pip
          cache-dependency-path: autograder/_metadata/requirements.txt
      - name: Allow the user namespaces that two sandbox levels need
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: make soak MINUTES=60 JOBS=4

  # Grades an honest submission after every attack.
  attacks:
    strategy:
      fail-fast: false
      matrix:
        python: ["3.11", "3.15"]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      REQUIRE_ALL: "1" # a missing sandbox level is an error
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      - name: Allow the user namespaces that two sandbox levels need
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: Test the levels that an ordinary user gets
        run: make environment && .venv/bin/python -m pytest -n 4 tests/attacks --honest-after-each -k "not [uid"
      - name: Test the level that needs root
        if: ${{ !cancelled() }}
        run: .ci/as-root sh -c 'make environment && .venv/bin/python -m pytest -n 4 tests/attacks --honest-after-each -k "[uid"'

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
      - run: python3 .ci/advisories.py https://api.osv.dev/v1/querybatch
