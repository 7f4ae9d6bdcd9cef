"""Aliases that keep the attributes, methods and keyword arguments of earlier releases working.

Each line of ``renamed.txt`` is ``module:Class old=new ...`` for members, or ``module:function() old=new ...`` for
arguments. The import hook in ``moved`` adds the aliases when it loads the module. If a new member name is
``module:function``, that function implements the method.
"""

from __future__ import annotations

import functools
import inspect
import pkgutil
import warnings
from collections.abc import Callable, Mapping
from pathlib import Path
from types import ModuleType
from typing import Any


def _read_table() -> dict[str, dict[str, dict[str, str]]]:
    table: dict[str, dict[str, dict[str, str]]] = {}
    for line in Path(__file__).with_name("renamed.txt").read_text(encoding="utf-8").splitlines():
        path, *pairs = line.split(" ")
        module, _, definition = path.partition(":")
        table.setdefault(module, {})[definition] = dict(pair.split("=") for pair in pairs)
    return table


RENAMED: Mapping[str, Mapping[str, Mapping[str, str]]] = _read_table()
"""Module → class or function → old name → new name."""


def add_aliases(module: ModuleType, definitions: Mapping[str, Mapping[str, str]]) -> None:
    """Make the module's classes and functions accept their old member and argument names."""
    for definition, names in definitions.items():
        *parents, name = definition.removesuffix("()").split(".")
        owner = functools.reduce(getattr, parents, module)
        if definition.endswith("()"):
            setattr(owner, name, _accept_old_keywords(vars(owner)[name], names))
        else:
            _alias_members(getattr(owner, name), names)


def _warn(owner: Any, old: str, new: str, stacklevel: int) -> None:
    warnings.warn(f"{owner.__qualname__}: {old} was renamed to {new}", DeprecationWarning, stacklevel=stacklevel + 1)


class _MemberAlias:
    """A descriptor that forwards an old attribute or method name to the new one."""

    def __init__(self, cls: type, old: str, new: str) -> None:
        self._cls, self._old, self._new = cls, old, new

    def __get__(self, instance: object, owner: type | None = None) -> Any:
        _warn(self._cls, self._old, self._new, stacklevel=2)
        member = pkgutil.resolve_name(self._new) if ":" in self._new else vars(self._cls).get(self._new)
        if inspect.isfunction(member) or isinstance(member, property | classmethod):
            # Not looked up on the instance, so that an override's call to super() does not recurse.
            return member.__get__(instance, owner)
        return getattr(owner if instance is None else instance, self._new)

    def __set__(self, instance: object, value: object) -> None:
        _warn(self._cls, self._old, self._new, stacklevel=2)
        setattr(instance, self._new, value)


def _alias_members(cls: Any, names: Mapping[str, str]) -> None:
    """Alias a class's members, including fields passed to its constructor and methods overridden by subclasses."""
    for old, new in names.items():
        setattr(cls, old, _MemberAlias(cls, old, new))
    field_names = getattr(cls, "__dataclass_fields__", getattr(cls, "_fields", ()))
    if fields := {old: new for old, new in names.items() if new in field_names}:
        for method in ("__new__", "_replace") if issubclass(cls, tuple) else ("__init__",):
            setattr(cls, method, _accept_old_keywords(vars(cls)[method], fields))

    def adopt_overrides(subclass: Any, /, **options: Any) -> None:
        super(cls, subclass).__init_subclass__(**options)
        for old in names.keys() & vars(subclass).keys():
            setattr(subclass, names[old], vars(subclass)[old])

    cls.__init_subclass__ = classmethod(adopt_overrides)


def _accept_old_keywords(function: Any, names: Mapping[str, str]) -> Any:
    """Wrap a function so that it accepts the old names of its arguments."""
    if isinstance(function, classmethod | staticmethod):
        return type(function)(_accept_old_keywords(function.__func__, names))

    def translate(keywords: dict[str, Any]) -> dict[str, Any]:
        # The old name wins, because dataclasses.replace() also passes the current value under the new one.
        for old in names.keys() & keywords.keys():
            _warn(function, old, names[old], stacklevel=3)
            keywords[names[old]] = keywords.pop(old)
        return keywords

    def call(*args: Any, **keywords: Any) -> Any:
        return function(*args, **translate(keywords)) if keywords else function(*args)

    async def call_async(*args: Any, **keywords: Any) -> Any:
        return await function(*args, **translate(keywords))

    wrapper: Callable[..., Any] = call_async if inspect.iscoroutinefunction(function) else call
    return functools.wraps(function)(wrapper)
