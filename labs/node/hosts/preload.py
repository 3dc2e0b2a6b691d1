"""Preloading of the modules that every node needs, so that the zygote imports them only once.

These are the node library and the labs' provided modules, such as their messages. No student file
is imported or even compiled here. All later nodes inherit the zygote's memory, so a compiler bug
triggered by a hostile file could let one submission affect the next. A sandboxed process compiles
the submission instead (see `code_cache`).
"""

from __future__ import annotations

import gc
import os
import sys
from pathlib import Path

import msgspec

from labs.node.hosts import load
from labs.node.messages import Message, codec_for

# Provided modules that import no student file. They are imported before `determinism` patches
# the clocks and the sources of randomness, so they must not bind any of those functions to a
# name. `storage/storage.py` is left out, because one of its errors has the code of `OldRequest`.
_PRELOADED = (
    "*/messages.py",
    "*/journal.py",
    "gossip/services.py",
    "mapreduce/app.py",
    "raft/machine.py",
    "replicated/state.py",
    "shards/config.py",
    "shards/parts.py",
    "twopc/config.py",
)


class ProvidedFiles(msgspec.Struct, frozen=True):
    """The directory of provided files, and the files in it that students implement."""

    folder: str = ""
    own: tuple[str, ...] = ()


def preload_modules(given: ProvidedFiles) -> None:
    """Import common modules, remove this project from `sys.path`, and freeze the heap for sharing."""
    import asyncio
    import collections
    import dataclasses
    import datetime
    import enum
    import glob
    import json
    import logging
    import pathlib
    import resource
    import secrets
    import shutil
    import tempfile
    import uuid

    from labs.node.hosts import child_main

    del asyncio, collections, dataclasses, datetime, enum, glob, json, logging, pathlib
    del resource, secrets, shutil, tempfile, uuid, child_main
    here = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(__file__))))
    sys.path[:] = [p for p in sys.path if p not in ("", ".", here)]
    if given.folder:
        import_provided(given)
    gc.collect()
    gc.freeze()


def import_provided(given: ProvidedFiles) -> None:
    """Import the provided modules of all labs, and prepare the codecs of their messages."""
    load.prepare([], given.folder, given.own)
    for path in sorted(path for pattern in _PRELOADED for path in Path(given.folder).glob(pattern)):
        file = f"{path.parent.name}/{path.name}"
        if path.parent.name == "node" or file in given.own:
            continue
        try:
            module = load.import_file(file)
        except ImportError:  # it needs a lab that has not been released
            continue
        for thing in vars(module).values():
            if (
                isinstance(thing, type)
                and issubclass(thing, Message)
                and load.is_defined_in(thing, module)
            ):
                codec_for(thing)
