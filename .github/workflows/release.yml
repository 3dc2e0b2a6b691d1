# Publishes a tag such as v1.0.0 on PyPI, with trusted publishing. docs/releasing.md lists the owner's steps.
name: release

on:
  push:
    tags: ["v[0-9]+.*", "[0-9]+.*"] # the check explains a missing v

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 2 # the check reads the parent commit
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.12"
      - run: python .ci/release.py check "$GITHUB_REF_NAME"
      - run: python -m pip install build twine
      - run: python -m build && python -m twine check --strict dist/*
      - name: Try the wheel
        run: |
          python -m venv "$RUNNER_TEMP/venv"
          "$RUNNER_TEMP/venv/bin/pip" install dist/*.whl
          cd "$RUNNER_TEMP"
          test "$(venv/bin/autograder --version)" = "autograder ${GITHUB_REF_NAME#v}"
          venv/bin/autograder start my-labs
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist
          if-no-files-found: error

  test:
    needs: build
    uses: ./.github/workflows/test.yml
    with:
      options: --all

  # Only this job may request PyPI's token, and it runs none of the project's code.
  publish:
    needs: [build, test]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - uses: pypa/gh-action-pypi-publish@release/v1
