"""Loading of programs such as `kv/server.py:KVServer` from solution directories, and of their options."""

from __future__ import annotations

import difflib
import importlib
import importlib.util
import inspect
import json
import os
import sys
from collections.abc import Callable, Container, Iterable, Mapping
from importlib.machinery import FileFinder, ModuleSpec, SourceFileLoader
from types import CodeType, ModuleType
from typing import Any, ClassVar

from labs.node.errors import UsageError, source_location
from labs.node.node import Node

_scandir = os.scandir  # nodes get a slower one; see `determinism`
_FILE_MODULE_PREFIX = "file_"  # for the names of modules that are loaded by path
_ORIGIN = "lab"  # in the spec of a lab's package
_LOAD = "$load"  # marks an option that names a program to call
_CLASS = "$class"  # marks an option that names a class for the node to instantiate
_NOT_UTF_8 = "'utf-8' codec can't decode", "Non-UTF-8 code"  # in Python's messages, by version
_SAVE_AS_UTF_8 = "Save it as UTF-8"


def compile_source(source: str | bytes, filename: str, mode: str = "exec") -> CodeType:
    """Compile source code, unaffected by the `__future__` imports of this module."""
    code: CodeType = compile(source, filename, mode, dont_inherit=True)
    return code


class SourceOnlyLoader(SourceFileLoader):
    """A loader that runs only source code, and never bytecode that was submitted with it.

    Attributes:
        compiled: The code for each path, cached while several nodes of a run share this process.
        compiler: The function that compiles source. `code_cache` replaces it.
    """

    compiled: ClassVar[dict[str, CodeType | None] | None] = None
    compiler: ClassVar[Callable[[str | bytes, str], CodeType]] = compile_source

    def source_to_code(self, data: Any, path: Any, *args: Any, **options: Any) -> CodeType:  # type: ignore[override]
        """See `importlib.abc.InspectLoader`."""
        return SourceOnlyLoader.compiler(data, path)

    def get_code(self, fullname: str) -> CodeType | None:
        """Compile the module's source, without looking for cached bytecode."""
        compiled = {} if self.compiled is None else self.compiled
        if self.path not in compiled:
            compiled[self.path] = self._compile(self.get_data(self.path))
        return compiled[self.path]

    def _compile(self, data: bytes) -> CodeType:
        """Compile the source, or raise `UsageError` if Python rejects it because of its encoding."""
        if b"\0" in data:
            raise _null_byte_error(data, self.path)
        try:
            return self.source_to_code(data, self.path)
        except (SyntaxError, UnicodeDecodeError) as error:
            if not any(words in str(error) for words in _NOT_UTF_8):
                raise
            number = getattr(error, "lineno", None)
            place = f"{self.path}:{number}" if number else self.path
            raise UsageError(f"this file is not in UTF-8. {_SAVE_AS_UTF_8}", place) from None


def _null_byte_error(data: bytes, path: str) -> UsageError:
    """Return the error for a null byte, which is half of every ASCII character in UTF-16."""
    encoding = json.detect_encoding(data)[:6].upper()
    if encoding in ("UTF-16", "UTF-32") and data.strip(b"\0"):
        return UsageError(
            f"this file is in {encoding}, which Python cannot run. {_SAVE_AS_UTF_8}", path
        )
    number = data.count(b"\n", 0, data.index(0)) + 1
    return UsageError("this line contains a null byte. Delete it", f"{path}:{number}")


class ProvidedFinder(FileFinder):
    """A finder for the provided files, which skips the files that students implement."""

    own: ClassVar[frozenset[str]] = frozenset()

    def find_spec(self, fullname: str, target: ModuleType | None = None) -> ModuleSpec | None:
        """See `importlib.abc.PathEntryFinder`."""
        return None if fullname in self.own else super().find_spec(fullname, target)


_roots: dict[str, type[FileFinder]] = {}
_created: set[str] = set()  # every top-level module name that `package` or `load_file` has used


def _find_sources(path: str) -> FileFinder:
    """Return an import finder that loads only `.py` files from the directory `path`.

    This is a `sys.path_hooks` entry. It raises `ImportError` outside the `register`ed directories.
    """
    for root, finder in _roots.items():
        if path.startswith(root) and not path.endswith(".py"):  # `runpy` asks about files too
            return finder(path, (SourceOnlyLoader, [".py"]))
    raise ImportError


def prepare(
    folders: Iterable[str],
    given: str = "",
    own: Iterable[str] = (),
    only: Container[str] | None = None,
) -> None:
    """Make each lab directory in `folders` an importable package.

    Args:
        folders: The solution directories. If several contain a file, the first one is used.
        given: The directory of provided files. These take precedence, so that a student's broken copy
            of one has no effect.
        own: The files that students implement, such as `kv/server.py`. They never come from `given`.
        only: The names that may become packages, or None for all directories.
    """
    if _find_sources not in sys.path_hooks:
        sys.path_hooks.insert(0, _find_sources)
    roots = dict.fromkeys(folders, FileFinder)
    if given and given not in roots:
        ProvidedFinder.own = frozenset(map(module_name, own))
        roots = {given: ProvidedFinder, **roots}
    for folder, finder in roots.items():
        register(os.path.join(folder, ""), finder)
        with _scandir(folder) as entries:  # unlike `isdir`, it needs no system call per entry
            labs = sorted((entry.name, entry.path) for entry in entries if _is_directory(entry))
        for lab, path in labs:
            if lab.isidentifier() and lab != "node" and (only is None or lab in only):
                places = package(lab).__path__
                if path not in places:  # it may have been inherited from the zygote
                    places.append(path)


def _is_directory(entry: os.DirEntry[str]) -> bool:
    # For a link that cannot be followed, `is_dir` may raise an exception.
    return os.path.isdir(entry) if entry.is_symlink() else entry.is_dir()


def register(root: str, finder: type[FileFinder]) -> None:
    """Make imports from the directory `root` use `finder`, replacing any earlier finder."""
    if _roots.get(root) is not finder:
        _roots[root] = finder
        for path in [path for path in sys.path_importer_cache if path.startswith(root)]:
            del sys.path_importer_cache[path]


def empty_package(name: str) -> ModuleType:
    """Create a package with a spec, which Python 3.15 needs to report a missing module in it."""
    module = ModuleType(name)
    module.__path__, module.__spec__ = [], ModuleSpec(name, None, origin=_ORIGIN, is_package=True)
    return module


def package(name: str) -> ModuleType:
    """Return a lab's package, creating it if necessary. A student's `__init__.py` is ignored."""
    if name not in sys.modules:
        sys.modules[name] = empty_package(name)
        _created.add(name)
    return sys.modules[name]


def lab_modules(names: Iterable[str]) -> dict[str, ModuleType]:
    """Return the named modules that belong to a lab or were loaded by path."""
    return {
        name: sys.modules[name]
        for name in names
        if (top := name.partition(".")[0]) in _created and _is_lab_module(top)
    }


def _is_lab_module(name: str) -> bool:
    """Return whether a module is a lab's package or was loaded by path."""
    return name.startswith(_FILE_MODULE_PREFIX) or (
        name in sys.modules and is_lab_package(sys.modules[name])
    )


def unload_lab_modules(labs: Iterable[str] = ()) -> dict[str, ModuleType]:
    """Remove all lab modules from `sys.modules` and return them for `restore_lab_modules`.

    That includes any of `labs` that was imported through `sys.path`, as a namespace package.
    """
    modules = lab_modules([*sys.modules])
    for lab in labs:
        if lab not in modules and getattr(sys.modules.get(lab), "__file__", "") is None:
            names = [name for name in [*sys.modules] if name.partition(".")[0] == lab]
            modules |= {name: sys.modules[name] for name in names}
    swap_modules(modules, {})
    return modules


def swap_modules(old: Iterable[str], new: Mapping[str, ModuleType]) -> None:
    """Remove the `old` modules from `sys.modules` and add the `new` ones."""
    for name in old:
        sys.modules.pop(name, None)
    sys.modules.update(new)


def shareable_modules(
    modules: Mapping[str, ModuleType], given: str, own: Iterable[str] = ()
) -> dict[str, ModuleType]:
    """Return the provided modules that refer to no student module, so that nodes can share them.

    The student's files, `own`, are in `given` too if that is the solution directory.
    """
    folder, private = os.path.join(given, ""), set(map(module_name, own))
    shareable = {
        name: module
        for name, module in modules.items()
        if (getattr(module, "__file__", None) or "").startswith(folder) and name not in private
    }
    while True:
        others = modules.keys() - shareable.keys()
        dependent = [name for name, module in shareable.items() if _refers_to(module, others)]
        if not dependent:
            return shareable
        for name in dependent:
            del shareable[name]


def _refers_to(module: ModuleType, names: Container[str]) -> bool:
    """Return whether a module's globals include one of the named modules or an object from one."""
    return any(
        (value.__name__ if isinstance(value, ModuleType) else getattr(value, "__module__", ""))
        in names
        for value in [*vars(module).values()]
    )


def restore_lab_modules(modules: Mapping[str, ModuleType]) -> None:
    """Replace all lab modules in `sys.modules` with these."""
    unload_lab_modules()
    sys.modules.update(modules)


def is_lab_package(module: ModuleType) -> bool:
    """Return whether `empty_package` created this module."""
    return getattr(getattr(module, "__spec__", None), "origin", None) == _ORIGIN


def split_program(program: str) -> tuple[str, str]:
    """Split `FILE.py:Name` into the path and the name, which is empty if it is missing.

    The path may contain colons, as it does after the drive letter on Windows.
    """
    path, colon, name = program.rpartition(":")
    if not colon or "/" in name or "\\" in name:
        return program, ""
    return path, name


def load(program: str) -> Any:
    """Return the object that `program` names: `kv/server.py:KVServer`, or an absolute path and a name."""
    path, name = split_program(program)
    module = load_file(path) if os.path.isabs(path) else import_file(path)
    try:
        return getattr(module, name)
    except AttributeError:
        own = [n for n, v in vars(module).items() if is_defined_in(v, module)]
        near = difflib.get_close_matches(name, own, n=1)
        remedy = f"Is {near[0]} misspelled?" if near else "Define it as in the handout"
        raise UsageError(f"there is no {name} in this file. {remedy}", path) from None


def is_defined_in(thing: object, module: ModuleType) -> bool:
    """Return whether `module` defines an object, as opposed to importing it."""
    return getattr(thing, "__module__", None) == module.__name__


def load_node(program: str) -> type[Node]:
    """Return the node class that `program` names, or raise `UsageError` if it is not one."""
    cls = load(program)
    if isinstance(cls, type) and issubclass(cls, Node):
        return cls
    path, name = split_program(program)
    place = source_location(cls) if isinstance(cls, type) else path
    raise UsageError(f"{name} is not a Node. Write class {name}(Node)", place)


def module_name(path: str) -> str:
    """Return the dotted module name of a lab's file."""
    return path.removesuffix(".py").replace("/", ".")


def import_file(path: str) -> ModuleType:
    """Import a lab's file under its dotted name."""
    name = module_name(path)
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError as error:
        if error.name == name:
            raise UsageError(f"{path} is missing") from None
        raise
    except SyntaxError as error:
        if error.filename is None:
            raise UsageError(error.msg, path) from None
        raise


def load_file(path: str) -> ModuleType:
    """Import a file by its absolute path."""
    # the prefix avoids shadowing a module
    name = _FILE_MODULE_PREFIX + os.path.basename(path).removesuffix(".py")
    spec = importlib.util.spec_from_file_location(name, path, loader=SourceOnlyLoader(name, path))
    if spec is None or spec.loader is None or not path.endswith(".py"):
        raise UsageError(f"{path} is not a Python file")
    module = importlib.util.module_from_spec(spec)
    sys.modules[name] = module
    _created.add(name.partition(".")[0])
    spec.loader.exec_module(module)
    return module


def make_options(options: Mapping[str, Any]) -> dict[str, Any]:
    """Return a node's options with the references to programs resolved.

    `{"$load": program, **settings}` becomes the result of calling the program with those settings, and
    `{"$class": program}` becomes the class itself.
    """
    return {name: _make_option(value) for name, value in options.items()}


def programs_in(options: Mapping[str, Any]) -> list[str]:
    """Return the programs that `make_options` loads for these options."""
    settings = [value for value in options.values() if isinstance(value, dict)]
    return [setting[key] for setting in settings for key in (_CLASS, _LOAD) if key in setting]


def _make_option(value: Any) -> Any:
    if not isinstance(value, dict):
        return value
    if value.keys() == {_CLASS}:
        return load(value[_CLASS])
    if _LOAD not in value:
        return value
    settings = {name: setting for name, setting in value.items() if name != _LOAD}
    return load(value[_LOAD])(**settings)


def check_options(cls: type, options: Mapping[str, Any]) -> None:
    """Raise `UsageError` if the constructor of `cls` does not accept these options.

    The check is slow, so a host that starts many nodes makes it only to explain a `TypeError`.
    """
    try:
        inspect.signature(cls).bind(**options)
    except TypeError as error:
        constructor = cls.__dict__.get("__init__", cls)
        names = ", ".join(["self", *options])
        raise UsageError(
            f"{error}. Write __init__({names}) as in the handout", source_location(constructor)
        ) from None
