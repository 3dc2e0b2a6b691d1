"""The dev container of a student's directory: Debian 12, on which the course is tested."""

from __future__ import annotations

import json
import shlex

from autograder.course.distribution.address import install_source

# Editors prefer .devcontainer/devcontainer.json, so this file never hides a student's own container.
CONTAINER_FILE = ".devcontainer.json"
_VENV = "/home/vscode/venv"  # outside the student's directory, which may have the host's .venv


def container_settings(is_handout: bool) -> str:
    """Return the contents of `CONTAINER_FILE`."""
    if is_handout:
        install = f"{_VENV}/bin/pip install -c requirements.txt -e ."
    elif source := install_source():
        install = f"{_VENV}/bin/pip install {shlex.quote(source)}"
    else:
        install = (
            "echo 'To install the autograder, follow \"Get fixes and new labs\" in README.md.'"
        )
    editor = {
        "extensions": ["ms-python.python"],
        "settings": {"python.defaultInterpreterPath": f"{_VENV}/bin/python"},
    }
    settings = {
        "image": "mcr.microsoft.com/devcontainers/base:bookworm",
        "onCreateCommand": "sudo apt-get update && sudo apt-get install -y python3-venv",
        "postCreateCommand": f"python3 -m venv {_VENV} && {install}",
        "remoteUser": "vscode",
        "remoteEnv": {"PATH": f"{_VENV}/bin:${{containerEnv:PATH}}"},
        "customizations": {"vscode": editor},
    }
    return json.dumps(settings, indent=2) + "\n"
