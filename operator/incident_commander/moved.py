"""Import aliases that keep the module paths and names of earlier releases working.

An old path resolves to the same module object as the new one, so every class exists only once. The exception is an old
package whose modules moved separately, which forwards to them.

Each line of ``moved.txt`` is ``old new``. The old path is deprecated and warns, unless the line ends in ``supported``.
"""

from __future__ import annotations

import importlib
import importlib.util
import sys
import warnings
from collections.abc import Callable, Mapping, Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from pathlib import Path
from types import ModuleType

from incident_commander.renamed import RENAMED, add_aliases

_TABLE = Path(__file__).with_name("moved.txt").read_text(encoding="utf-8")
_ROWS = [line.split(" ") for line in _TABLE.splitlines()]
MOVED: Mapping[str, str] = {old: new for old, new, *_ in _ROWS if ":" not in old}
"""Old path → new path. Submodules move with their package."""
MOVED_NAMES: Mapping[str, str] = {old: new for old, new, *_ in _ROWS if ":" in old}
"""Old ``module:name`` → its successor, or its shim in ``_compat``."""
_SUPPORTED = frozenset(old for old, _, *marks in _ROWS if marks == ["supported"])


def present(path: str) -> str | None:
    """Return the current path of a moved module, or None if it has not moved."""
    start = _find_prefix(path, MOVED)
    return None if start is None else MOVED[start] + path.removeprefix(start)


def _find_prefix(path: str, table: Mapping[str, str]) -> str | None:
    """Return the path or its nearest parent that is a key of the table."""
    while path and path not in table:
        path = path.rpartition(".")[0]
    return path or None


def _find_supported_path(path: str) -> str:
    """Return the path under which programs should import an internal module."""
    aliases = {MOVED[old]: old for old in _SUPPORTED}
    start = _find_prefix(path, aliases)
    return path if start is None else aliases[start] + path.removeprefix(start)


def _warn(message: str) -> None:
    """Attribute a warning to the first caller outside this module."""
    warnings.warn(message, DeprecationWarning, stacklevel=2, skip_file_prefixes=(__file__.removesuffix(".py"),))


def _group_names() -> dict[str, dict[str, str]]:
    """Group the moved names by the current path of the module that used to define them."""
    modules: dict[str, dict[str, str]] = {}
    for old, new in MOVED_NAMES.items():
        module, _, name = old.partition(":")
        modules.setdefault(present(module) or module, {})[name] = new
    return modules


_NAMES_BY_MODULE = _group_names()
_SPLIT_PACKAGES = frozenset(parent for old in MOVED if present(parent := old.rpartition(".")[0]))


class _SplitPackage(ModuleType):
    """A moved package with modules that moved elsewhere. ``from package import module`` needs it to keep its name."""

    def __init__(self, name: str, successor: ModuleType) -> None:
        super().__init__(name, successor.__doc__)
        vars(self).update(__path__=successor.__path__, _successor=successor)

    def __getattr__(self, name: str) -> object:
        path, successor = f"{self.__name__}.{name}", vars(self)["_successor"]
        if name == "__all__":  # `import *` would otherwise read this object's own, empty namespace.
            return getattr(successor, name, [key for key in vars(successor) if not key.startswith("_")])
        if path not in MOVED and path not in _SPLIT_PACKAGES:
            return getattr(successor, name)
        value = getattr(successor, name, successor)
        return importlib.import_module(path) if isinstance(value, ModuleType) else value

    def __dir__(self) -> list[str]:
        return dir(vars(self)["_successor"])

    def __delattr__(self, name: str) -> None:
        delattr(vars(self)["_successor"], name)

    def __setattr__(self, name: str, value: object) -> None:
        if name.startswith("__"):
            super().__setattr__(name, value)
        elif not isinstance(value, ModuleType):  # An imported submodule must not hide a function of its name.
            setattr(vars(self)["_successor"], name, value)


class _Package(ModuleType):
    """A package whose renamed functions still hide submodules of their old names, whenever those are imported."""

    def __setattr__(self, name: str, value: object) -> None:
        path, _, successor = _NAMES_BY_MODULE[self.__name__].get(name, "").partition(":")
        is_hidden = isinstance(value, ModuleType) and path == self.__name__
        super().__setattr__(name, vars(self)[successor] if is_hidden else value)


class _MovedNamesLoader(SourceFileLoader):
    """Loads a module, then adds its aliases and a ``__getattr__`` that imports its moved names on first use."""

    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        add_aliases(module, RENAMED.get(self.name, {}))
        names, fallback = _NAMES_BY_MODULE.get(self.name, {}), vars(module).get("__getattr__")
        if names and hasattr(module, "__path__"):
            module.__class__ = _Package
            for name in names.keys() & vars(module).keys():
                setattr(module, name, vars(module)[name])

        def resolve(name: str) -> object:
            if name in names:
                path, _, successor = names[name].partition(":")
                _warn(f"{_find_supported_path(self.name)}.{name} has moved to {_find_supported_path(path)}.{successor}")
                return getattr(importlib.import_module(path), successor)
            if fallback is not None:
                return fallback(name)
            raise AttributeError(f"module {self.name!r} has no attribute {name!r}")

        vars(module)["__getattr__"] = resolve


class _Moved:
    """Import finder for old paths and modules with moved names. Must run first, or moved packages would load twice.

    It has no base class because importing ``importlib.abc`` adds 10% to the run time of a short command.
    """

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if fullname in _NAMES_BY_MODULE or fullname in RENAMED:
            spec = PathFinder.find_spec(fullname, path, target)
            if spec is not None and isinstance(spec.loader, SourceFileLoader):
                spec.loader = _MovedNamesLoader(fullname, spec.loader.path)
            return spec
        new = present(fullname) if fullname.startswith("incident_") else None
        if new is None or importlib.util.find_spec(new) is None:
            return None
        return ModuleSpec(fullname, self)  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        new = present(spec.name) or spec.name
        if _find_prefix(spec.name, MOVED) not in _SUPPORTED:
            _warn(f"{spec.name} is {_find_supported_path(new)} now")
        module = importlib.import_module(new)
        if spec.name in _SPLIT_PACKAGES:
            return _SplitPackage(spec.name, module)
        spec.loader_state = module.__spec__
        return module

    def exec_module(self, module: ModuleType) -> None:
        # The import system has just written the old name into the module.
        spec = module.__spec__
        if spec is not None and spec.loader is self and spec.loader_state:  # type: ignore[comparison-overlap]
            module.__spec__ = spec.loader_state


def install() -> None:
    """Install the import finder for old paths."""
    if not any(isinstance(finder, _Moved) for finder in sys.meta_path):
        sys.meta_path.insert(0, _Moved())


def names_of(module: str) -> Callable[[str], object]:
    """Return a ``__getattr__`` that forwards to ``module``, for a package that took over that module's old path."""

    def find(name: str) -> object:
        if name.startswith("__"):
            raise AttributeError(name)
        return getattr(importlib.import_module(module), name)

    return find
