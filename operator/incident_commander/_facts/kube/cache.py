"""Derive each fact about an object version once per client.

Facts are stored on the object that the client returned, and are freed with it. Anything else is a plain dict whose
facts are derived on every call: a bundle's object, a dry-run result, or a copy that kept its resourceVersion.
"""

from collections.abc import Callable, Iterable
from functools import wraps
from typing import Any
from weakref import WeakValueDictionary

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields

_UNKNOWN: Any = object()


class CachedObject(dict[str, Any]):
    """An object version with its derived facts. It is shared, so copy it before changing any part of it."""

    __slots__ = ("__weakref__", "facts")

    def __init__(self, obj: Object) -> None:
        super().__init__(obj)
        self.facts: dict[object, Any] = {}

    def __reduce__(self) -> tuple[Any, ...]:
        """Make ``copy`` and ``pickle`` produce a plain dict."""
        return dict, (), None, None, iter(self.items())


class VersionCache:
    """The object versions that one client still has in use, by UID and resourceVersion. It keeps none alive.

    Concurrent decisions each need their own consistent lists, but share the unchanged objects in them.
    """

    def __init__(self) -> None:
        self._versions: WeakValueDictionary[tuple[str, str], CachedObject] = WeakValueDictionary()

    def share(self, listed: Iterable[Object]) -> list[Object]:
        """Return objects equal to the listed ones, reusing those that are already in memory."""
        return list(map(self._share, listed))

    def _share(self, obj: Object) -> Object:
        version = fields.text(obj, "metadata", "uid"), fields.text(obj, "metadata", "resourceVersion")
        if not all(version):
            return obj
        cached = self._versions.get(version)
        if cached is None or cached != obj:  # versions repeat after etcd is restored from a backup
            cached = self._versions[version] = CachedObject(obj)
        return cached


def cached_per_version[T](derive: Callable[[Object], T]) -> Callable[[Object], T]:
    """Cache a function of one object alone, which rules out the time and other objects as inputs.

    Callers must not modify the result. It must not refer to the object itself, which would delay freeing both.
    """

    @wraps(derive)
    def get_fact(obj: Object) -> T:
        if type(obj) is not CachedObject:
            return derive(obj)
        fact: T = obj.facts.get(derive, _UNKNOWN)
        if fact is _UNKNOWN:
            fact = obj.facts[derive] = derive(obj)
        return fact

    return get_fact
