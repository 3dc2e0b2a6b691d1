# Runs the gate on each push and pull request. The nightly checks and a release call it to run everything.
name: test

on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:
    inputs:
      options:
        description: The options of .ci/run
        type: string

permissions:
  contents: read

concurrency:
  group: test-${{ github.workflow }}-${{ github.ref }} # a push must not cancel the nightly run
  cancel-in-progress: true

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        python: ["3.11"]
        part: [fast, suites, book, course, engine, pythons, lowest]
        include:
          - { python: "3.15", part: fast }
          - { python: "3.15", part: book }
          - { python: "3.15", part: course }
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      REQUIRE_ALL: "1" # a missing prerequisite is an error
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: |
            3.15
            3.14
            3.13
            3.12
            3.11
      - uses: actions/setup-node@v6
        with:
          node-version: "22"
      - name: Allow the user namespaces that two sandbox levels need
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: sudo apt-get update && sudo apt-get install -y etcd-server redis-server
      - run: .ci/as-root .ci/run ${{ inputs.options }} python${{ matrix.python }} ${{ matrix.part }}

  # The student's commands, from an installed package. On Windows, nodes run on the inline host.
  student:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
        python: ["3.11", "3.15"]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v6
        with:
          path: course
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      - run: python -m pip install --constraint course/autograder/_metadata/requirements.txt ./course
      - run: autograder start my-labs && autograder labs
      - run: autograder update
        working-directory: my-labs
      - name: Test the reference solutions
        run: cp -r course/solutions reference && pytest reference --seeds 1 -n 2
      - run: autograder grade reference --lab lock --seeds 1
