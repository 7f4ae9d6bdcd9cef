"""Lists of the last moment: what is asked for again right away, or by several at a time, is read once."""

from __future__ import annotations

import asyncio
import math
from collections import OrderedDict
from collections.abc import Callable, Collection, Coroutine
from contextlib import suppress
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from incident_commander.api.kinds import INCIDENT, Kind
from incident_commander.api.names import GROUP
from incident_commander.ports import Object

_Objects = list[Object]
_Key = tuple[Kind, str | None, str | None, str | None]
_WRITTEN = 1024
_Asked = dict[_Key, asyncio.Task[_Objects]]


@dataclass(slots=True)
class _Look:
    """What one task knows already. ``told``: the Incident, until it is asked for."""

    told: Object | None
    lists: dict[RecentLists, _Asked] = field(default_factory=dict)


_look: ContextVar[_Look | None] = ContextVar("look", default=None)


def one_look(told: Object | None = None) -> None:
    """What the present task reads from now on, with all that it begins, is one picture: no list is read twice for it.

    Else a judgement that is slow because the machine is busy would ask for more than a quick one.
    ``told``: the Incident as the watch has just shown it. It answers the first who asks; the next wants to know anew.
    """
    look = _Look(told)
    _look.set(look)
    with suppress(RuntimeError):  # no event loop, so no list is read
        if (task := asyncio.current_task()) is not None:
            # Pooled connections and timers inherit the task's context and would retain its lists.
            task.add_done_callback(lambda _: look.lists.clear())


class RecentLists:
    """Answers lists from what was asked for at most ``seconds`` ago, or within ``one_look``.

    ``kinds``: of these alone; None: of all. What it holds is forgotten then, too: a list may be large.
    """

    def __init__(self, seconds: float, kinds: Collection[Kind] | None = None) -> None:
        self._seconds = seconds
        self._kinds = kinds
        self._asked: _Asked = {}
        self._wrote: dict[Kind, float] = {}
        self._written: OrderedDict[tuple[str | None, str], float] = OrderedDict()
        """Incidents, and the version in which what was written here last can be seen."""

    async def get(self, key: _Key, ask: Callable[[], Coroutine[Any, Any, _Objects]]) -> _Objects:
        """The list, or what ``ask`` raises, which is not remembered."""
        if self._kinds is not None and key[0] not in self._kinds:
            return await ask()
        seen = self._seen()
        asked = seen.get(key)
        if asked is None or _failed(asked):
            asked = self._asked.get(key)
        if asked is None:
            asked = self._asked[key] = asyncio.ensure_future(ask())
            asked.add_done_callback(lambda done: self._forget_failure(key, done))
            asyncio.get_running_loop().call_later(self._seconds, self._forget, key, asked)
        seen[key] = asked
        return list(await asyncio.shield(asked))

    def told(self, kind: Kind, namespace: str | None, name: str) -> Object | None:
        """An Incident that need not be asked for. See ``one_look``."""
        look = _look.get()
        if look is None or look.told is None or kind != INCIDENT:
            return None
        meta = look.told["metadata"]
        if (meta.get("namespace"), meta["name"]) != (namespace, name):
            return None
        told, look.told = look.told, None
        return told if _version(told) >= self._written.get((namespace, name), 0) else None

    def writes(self, kind: Kind, namespace: str | None, name: str) -> None:
        """An Incident is being written to: until there is an answer nobody knows which version tells of it."""
        if kind == INCIDENT:
            self._written[namespace, name] = math.inf
            self._written.move_to_end((namespace, name))
            while len(self._written) > _WRITTEN:
                self._written.popitem(last=False)

    def wrote(self, kind: Kind, stored: Object) -> None:
        """That is how it was stored."""
        if kind == INCIDENT:
            meta = stored["metadata"]
            self._written[meta.get("namespace"), meta["name"]] = _version(stored) or math.inf

    def changed(self, kind: Kind) -> None:
        """Something of the kind was written: whoever wrote it sees it."""
        self._wrote[kind] = asyncio.get_running_loop().time()
        for asked in (self._asked, self._seen()):
            for key in [key for key in asked if key[0] == kind]:
                del asked[key]

    def may_lag(self, kind: Kind, namespace: str | None) -> bool:
        """Whether the server may answer from its cache as that is. It does not page such answers: never for many."""
        few = namespace is not None or (kind.group == GROUP and not kind.namespaced)
        covered = few and (self._kinds is None or kind in self._kinds)
        wrote = self._wrote.get(kind)
        return covered and (wrote is None or asyncio.get_running_loop().time() - wrote > self._seconds)

    def _seen(self) -> _Asked:
        """What the present task has looked at."""
        look = _look.get()
        return {} if look is None else look.lists.setdefault(self, {})

    def _forget(self, key: _Key, asked: asyncio.Task[_Objects]) -> None:
        if self._asked.get(key) is asked:
            del self._asked[key]

    def _forget_failure(self, key: _Key, asked: asyncio.Task[_Objects]) -> None:
        if _failed(asked):
            self._forget(key, asked)


def _version(obj: Object) -> float:
    """Versions of one kind are numbers that grow (https://kep.k8s.io/5504); 0 for what is none."""
    version = str(obj["metadata"].get("resourceVersion"))
    return int(version) if version.isdecimal() else 0


def _failed(asked: asyncio.Task[_Objects]) -> bool:
    return asked.done() and (asked.cancelled() or asked.exception() is not None)
