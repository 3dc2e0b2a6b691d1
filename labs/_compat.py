"""Aliases that keep released import paths and names working after a rename.

This module has the mechanism and the node library's tables. The autograder's tables are in
`autograder/_compat.py`, because a node's process cannot import the autograder.

Modules in the tables are relative to the package, except for those in `book`:

- `MODULES` maps a released module to its current name, which may be inside a package of the old name.
- `NAMES` lists, by released module, its renamed functions, classes and constants.
- `MEMBERS` lists, by current `module:Class`, its renamed methods, attributes and fields.
- `PARAMETERS` lists, by released `module:function`, the renamed parameters of a renamed function.
  A routine that kept its name is listed by current `module:function` or `module:Class.method`, and a
  constructor as `Class.__init__`. A `msgspec.Struct` has no constructor that could take an alias.

A list holds `old=new` pairs. `_name` is short for `name=_name`, and a name that moved to another
module is written `old=full.module:new`.
"""

from __future__ import annotations

import functools
import importlib
import sys
from collections.abc import Mapping
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import Any

MODULES: dict[str, str] = {
    "hosts.confine": "hosts.confinement",
    "hosts.crew": "hosts.launchers",
    "hosts.detours": "hosts.landlock_compat",
    "hosts.guard": "hosts.determinism",
    "hosts.life": "hosts.child_main",
    "hosts.lockdown": "hosts.limits",
    "hosts.loop": "hosts.virtual_loop",
    "hosts.parcel": "hosts.pickling",
    "hosts.problems": "hosts.error_reports",
    "hosts.processes": "hosts.standalone_processes",
    "hosts.real": "hosts.standalone_base",
    "hosts.stall": "hosts.real_time_process",
    "hosts.stepped": "hosts.virtual_process",
    "hosts.wall": "hosts.real_time_process",
    "hosts.warmth": "hosts.preload",
    "hosts.writes": "hosts.torn_writes",
    "wiring": "rpc",
}

NAMES: dict[str, str] = {
    "": "Mistake=UsageError",
    "disk": "_close_all",
    "errors": "Mistake=UsageError where=source_location",
    "handlers": """
        MARK=_HANDLER_ATTRIBUTE annotations_of=_resolve_annotations
        checked=_require_message_class claim=register_handlers either=_format_union
        handling_methods=_handler_methods read_replies=_parse_reply_types
        read_signature=_parse_handler refuse_strays=_reject_stray_handlers
        unreachable=_unreachable_handler_error wrong=_signature_error""",
    "hosts.confine": """
        EMPTYING_SINCE=TRUNCATE_SINCE FIRST_RIGHTS=V1_RIGHTS HOST=OLD_ROOT
        MOVING_SINCE=REFER_SINCE MY_PID=PID_PLACEHOLDER become=switch_user bind=bind_mount
        can=is_supported filter_calls=install_seccomp_filter give_up_privileges=drop_privileges
        own_pid=real_pid refuse_new_privileges=set_no_new_privs seal=set_mount_attributes""",
    "hosts.control": "CALLS_PER_LIFE=CALLS_PER_INCARNATION SessionsOf=SessionSpec USUAL=READ_SIZE",
    "hosts.crew": """
        Crew=Launcher Life=NodeCoroutine Outcomes=OutcomeQueue PARTING=JOIN_TIMEOUT
        judge=run_to_outcome""",
    "hosts.detours": "moving=_with_copy_fallback take=install truncating=_make_truncate",
    "hosts.guard": """
        PAUSE=FIRST_PAUSE REFUSED=FORBIDDEN_EVENTS WRITING=WRITE_FLAGS Warden=NodeProcess
        calendar=wall_clock_patches
        control_listings=sort_listings control_time=patch_clocks
        refuse_terminals=forbid_interactive_calls refuse_threads=forbid_threads
        watch_events=install_audit_hook""",
    "hosts.life": """
        control_process=_install_patches shared=_writable_directories shut_in=_enter_sandbox""",
    "hosts.load": """
        _CLASS Given=ProvidedFinder _LOAD OUTSIDE=_FILE_MODULE_PREFIX SourceOnly=SourceOnlyLoader
        exchange=swap_modules _find_sources given_alone=shareable_modules is_own=is_defined_in
        is_package=is_lab_package is_root=_is_lab_module _make_option of_roots=lab_modules
        put_back=restore_lab_modules refers=_refers_to refuse_wrong_options=check_options
        set_aside=unload_lab_modules""",
    "hosts.local": "BUSY=MAX_TURN_SECONDS PatientLoop=SharedLoop Poller=TimingSelector",
    "hosts.lockdown": "lock_down=apply_limits lower=lower_limit",
    "hosts.loop": """
        LEAST_CANCELLED=MIN_CANCELED_TO_PURGE REFUSED=FORBIDDEN_METHODS
        RESTLESS_STEPS=MAX_BUSY_STEPS finish=run_into_future refusal=forbidden""",
    "hosts.parcel": """
        CACHE=_MSGSPEC_CACHE Parcel=Pickled _classes_in _file_of is_made=labs.node.hosts.load:is_lab_package
        _load_module loose_files=_unimportable_modules settle=_prepare_for_pickling
        settle_annotations=_resolve_annotations""",
    "hosts.problems": """
        HERE=LIBRARY_DIR PYTHON=STDLIB_DIR SENTENCE=_MAX_SUMMARY_CHARS
        TRACEBACK=_MAX_TRACEBACK_CHARS dropped=describe_dropped_task is_quiet=is_cancellation
        missing=_import_hint own_frames=_program_frames own_traceback=program_traceback
        place_of=error_location say=_describe sentence=summarize stuck=describe_stuck _text_of
        _trim unawaited=describe_unawaited""",
    "hosts.process": "ADVICES=MAX_WARNINGS",
    "hosts.processes": "METHOD=START_METHOD follow_parent=_exit_with_parent life=_run_node",
    "hosts.real": """
        LAST_TURNS=FINAL_TURNS Programs=StandaloneRoots RealHost=StandaloneHost live=run_main""",
    "hosts.sessions": """
        Carrier=Responder NOTHING=_JSON_NULL _as_json invoked=current_invocation
        make=create_sessions method_of=_find_method tell=notify_test""",
    "hosts.stall": "PATIENCE=_STALL_SECONDS Tell=StallCallback _make_loop",
    "hosts.stdio": """
        FAREWELL=_DRAIN_TIMEOUT _feed option=_parse_option parse=_parse_arguments
        read_aside=_read_in_thread _read_init""",
    "hosts.tcp": "FAREWELL=CLOSE_TIMEOUT FIRST_PAUSE=MIN_BACKOFF LONGEST_PAUSE=MAX_BACKOFF",
    "hosts.warmth": "GivenFiles=ProvidedFiles warm_up=preload_modules",
    "hosts.writes": """
        WholeFile=RetryingFile finish_writes=install finishing=retry_short_write
        left_of=_unwritten_bytes with_whole_files=with_retrying_files""",
    "hosts.zygote": """
        Wanted=ZygoteConfig be_killed_first=raise_oom_score decode_wanted=decode_config
        end=kill_and_reap live=run_child refuse_huge_pages=disable_huge_pages
        warm_up=preload_modules""",
    "messages": """
        FIRST_LOOK=_CODEC_LOCK Form=Codec _RESERVED_FIELDS _RESERVED_TYPES
        UNREADABLE=DECODE_ERRORS UNWRITABLE=ENCODE_ERRORS default=_field_default _field_names
        forget_classes=clear_class_caches form_of=codec_for join=_prepend_header
        members=union_members problem_with=check_message_class renamed=_keyword_field_codec
        replies_of=reply_codecs undecodable=_check_field_types _wire_name""",
    "wiring": """
        Call=PendingCall _decode_reply _expire misfit=_malformed_error
        remedy=_explain_bad_request twice_handled=_duplicate_handler_error
        unhandled=no_handler_error wrong_reply=wrong_reply_error""",
}

MEMBERS: dict[str, str] = {
    "hosts.process:Process": "keep=buffer_message",
}


PARAMETERS: dict[str, str] = {
    "handlers:read_replies": "promised=declared",
    "handlers:wrong": "what=problem",
    "hosts.guard:control_time": "warden=process",
    "hosts.guard:watch_events": "warden=process",
    "hosts.stall:make_loop": "tell=on_stall",
    "wiring:unhandled": "cls=owners",
}


class Aliases:
    """One package's aliases. It is also the import system's finder and loader for former modules."""

    def __init__(
        self,
        package: str,
        modules: Mapping[str, str],
        names: Mapping[str, str],
        members: Mapping[str, str],
        parameters: Mapping[str, str],
    ) -> None:
        def absolute(module: str) -> str:
            return module if module.startswith("book.") else f"{package}.{module}".rstrip(".")

        def by_module(table: Mapping[str, str]) -> dict[str, dict[str, str]]:
            grouped: dict[str, dict[str, str]] = {}
            for place, pairs in table.items():
                module, _, name = place.partition(":")
                grouped.setdefault(absolute(module), {})[name] = pairs
            return grouped

        self.package = package
        self.modules = {absolute(old): absolute(new) for old, new in modules.items()}
        self.names = {absolute(module): pairs for module, pairs in names.items()}
        self.members = by_module(members)
        self.parameters = by_module(parameters)
        self._patched: set[ModuleType] = set()

    def install(self) -> None:
        """Make the aliases available. No module is imported until a program asks for it."""
        sys.meta_path.insert(0, self)
        self._patch(sys.modules[self.package])

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        """Claim the import of a former module, unless a package has taken its name."""
        if name not in self.modules or self.modules[name].startswith(f"{name}."):
            return None
        loader: Any = self
        return ModuleSpec(name, loader, is_package=True)

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        """Create the object that stands in for a former module."""
        return _FormerModule(spec.name, self)

    def exec_module(self, module: ModuleType) -> None:
        """Import the module that replaced a former one."""
        importlib.import_module(self.modules[module.__name__])

    def locate(self, module: str, name: str) -> tuple[ModuleType, str]:
        """Return the module that now holds a released name, and its name there."""
        place, _, new = parse(self.names.get(module, "")).get(name, name).rpartition(":")
        return importlib.import_module(place or self.modules.get(module, module)), new

    def resolve(self, module: str, name: str) -> Any:
        """Return the object that `module.name` was in a release, or raise `AttributeError`."""
        holder, new = self.locate(module, name)
        value = vars(holder).get(new, sys)
        if isinstance(value, ModuleType) and f"{module}.{name}" in self.modules:
            return importlib.import_module(f"{module}.{name}")
        if new not in vars(holder):
            raise AttributeError(f"module {module!r} has no attribute {name!r}", name=name)
        pairs = self.parameters.get(module, {}).get(name)
        return _accept_former_keywords(value, parse(pairs)) if pairs else value

    def _patch(self, module: ModuleType) -> None:
        """Add the aliases of a module that has been imported, and of its imported submodules."""
        name = module.__name__
        if module in self._patched or isinstance(module, _FormerModule):
            return
        self._patched.add(module)
        is_package = "__path__" in vars(module)
        if is_package or name in self.names:
            vars(module).setdefault("__getattr__", functools.partial(self.resolve, name))
        for cls, pairs in self.members.get(name, {}).items():
            _alias_members(getattr(module, cls), parse(pairs))
        for routine, pairs in self.parameters.get(name, {}).items():
            _alias_parameters(module, routine, parse(pairs))
        if is_package:
            self._watch(module)
        elif name in self._former_packages:
            module.__path__ = []  # it used to be a package

    @functools.cached_property
    def _former_packages(self) -> set[str]:
        return {old.rsplit(".", up + 1)[0] for old in self.modules for up in range(old.count("."))}

    def _watch(self, package: ModuleType) -> None:
        """Patch each submodule of a package as soon as it has been imported.

        Python assigns a submodule to its package after running it. Unlike a loader, that
        assignment also sees the modules that pytest loads with its own import hook.
        """
        patch = self._patch

        class Package(ModuleType):
            def __setattr__(self, name: str, value: object) -> None:
                super().__setattr__(name, value)
                if isinstance(value, ModuleType) and value.__name__ == f"{self.__name__}.{name}":
                    patch(value)

        package.__class__ = Package
        prefix = f"{package.__name__}."
        for name, module in [*sys.modules.items()]:
            is_child = prefix in name and name.rpartition(".")[0] == package.__name__
            if is_child and not getattr(getattr(module, "__spec__", None), "_initializing", False):
                patch(module)


def parse(pairs: str) -> dict[str, str]:
    """Return a list from `NAMES` or `MEMBERS` as a mapping from old to new names."""
    split = (pair.rpartition("=") for pair in pairs.split())
    return {old or new[1:]: new for old, _, new in split}


class _FormerModule(ModuleType):
    """A released module that has moved. Reads and assignments go to the current module."""

    def __init__(self, name: str, aliases: Aliases) -> None:
        super().__init__(name)
        vars(self)["_aliases"] = aliases

    def __getattr__(self, name: str) -> Any:
        if name == "__all__":  # for `import *`
            return [each for each in dir(self) if not each.startswith("_")]
        return self._aliases.resolve(self.__name__, name)

    def __setattr__(self, name: str, value: object) -> None:
        if name.startswith("__") or isinstance(value, _FormerModule):
            super().__setattr__(name, value)
        else:
            holder, current = self._aliases.locate(self.__name__, name)
            setattr(holder, current, value)

    def __dir__(self) -> list[str]:
        current = importlib.import_module(self._aliases.modules[self.__name__])
        return sorted({*vars(current), *parse(self._aliases.names.get(self.__name__, ""))})


class _FormerMember:
    """A descriptor that forwards a member's released name to its current one."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __get__(self, instance: object, owner: type) -> Any:
        return getattr(owner if instance is None else instance, self._name)

    def __set__(self, instance: object, value: object) -> None:
        setattr(instance, self._name, value)


def _alias_members(cls: Any, renamed: Mapping[str, str]) -> None:
    """Give a class its released member names, and a dataclass its released keyword arguments."""
    for old, new in renamed.items():
        setattr(cls, old, _FormerMember(new))
    declared = getattr(cls, "__dataclass_fields__", {})
    if fields := {old: new for old, new in renamed.items() if new in declared}:
        cls.__init__ = _accept_former_keywords(cls.__init__, fields)


def _alias_parameters(module: ModuleType, routine: str, renamed: Mapping[str, str]) -> None:
    """Give a function or a `Class.method` that kept its name its released keyword arguments."""
    cls, _, name = routine.rpartition(".")
    owner = getattr(module, cls) if cls else module
    function = vars(owner).get(name)
    if isinstance(function, classmethod | staticmethod):
        setattr(owner, name, type(function)(_accept_former_keywords(function.__func__, renamed)))
    elif function is not None:  # otherwise it was renamed, and `resolve` wraps it
        setattr(owner, name, _accept_former_keywords(function, renamed))


def _accept_former_keywords(function: Any, renamed: Mapping[str, str]) -> Any:
    @functools.wraps(function)
    def wrapper(*args: Any, **options: Any) -> Any:
        for old in renamed.keys() & options.keys():
            options[renamed[old]] = options.pop(old)
        return function(*args, **options)

    return wrapper


ALIASES = Aliases("labs.node", MODULES, NAMES, MEMBERS, PARAMETERS)
