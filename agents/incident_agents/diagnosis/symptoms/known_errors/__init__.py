"""Errors whose meaning is known: what programs say, what helps against it, and what does not. One file per system.

To add one see docs/developing.md. An entry is a table with the name of its meaning:

phrases    as in the lexicon; without them it takes those that the lexicon has under its name, or under ``meanings``
means      what it comes to, where the message does not say it plainly: a verdict tells both
words      instead, where a node says it of itself: what goes on after its name
remedy     what a person does; ``{it}`` is what the phrase names so, else ``named``
avoid      what people may try, and does not help or makes it worse
cause      where another one than that the program crashes, or does not answer, is right; ``resource`` is its fact
rollback   whether the revision before works
of_node    whether the same program works where the node is another
everyday   programs that go on say so as well: it counts only in a line that stands out by itself
outside    whether nothing in the cluster mends it: no plan is made
single     only one process may have the files that it is about
quiet      programs say it as mere information
unnoticed  whether those suffer whom it serves, while it is well itself: it counts without an alert about it, however
           calmly it is said
for_good   whether the program then stops that part of its work until it starts again, though it runs on
by_others  whether somebody else who asks the same address brings it
whose      whom the remedy is about, where others say it: a word in the name of a workload beside them
at_store   whether the store that the program asks is what has to be changed; the file has the name of its kind
coordinated  whether what it misses is kept by others: ZooKeeper, ClickHouse Keeper, etcd, Consul
right      whether its user lacks a right, which a custom resource may grant
asked      whether it is about what somebody wants of a controller: his own state tells it, where that is known
of_owner   its remedy is another owner of files, which is no use where the line says that nobody can write
unless     another meaning, which explains it where the same log has both; ``*``: any other
until      a phrase by which the same log tells later that it is over
source     where the remedy, or the message, is described
example    a line that tells of it; ``unlike`` is one that does not, though it has the same subject
"""

from __future__ import annotations

import re
import tomllib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cache, cached_property, lru_cache
from pathlib import Path
from typing import Any

from incident_agents.diagnosis.remedy import Remedy
from incident_commander.api.causes import Cause
from incident_commander.evidence.logs import lexicon
from incident_commander.evidence.logs.matcher import Phrases
from incident_commander.evidence.logs.sieve import Sieve

ANY = "*"
_FULL_STOP = re.compile(r"(?<=\w)\.$")
_LAST = ("migrations", "stores", "programs")
"""Files that are about any program: what a system says itself tells more."""


@dataclass(frozen=True, eq=False)
class KnownError:
    """One entry; the module explains its fields."""

    name: str
    remedy: str
    phrases: Phrases
    """The more telling ones first."""
    example: str
    unlike: str
    named: str = ""
    means: str = ""
    words: str = ""
    avoid: str = ""
    source: str = ""
    cause: Cause | None = None
    resource: str = ""
    rollback: bool = False
    of_node: bool = False
    everyday: bool = False
    outside: bool = False
    single: bool = False
    quiet: bool = False
    unnoticed: bool = False
    for_good: bool = False
    right: bool = False
    by_others: bool = False
    whose: str = ""
    at_store: bool = False
    coordinated: bool = False
    asked: bool = False
    of_owner: bool = False
    unless: str = ""
    until: str = ""
    system: str = ""
    """The file that it stands in."""
    condition: str = "MemoryPressure"
    """The node condition, if the cause is NodePressure."""

    @cached_property
    def _places(self) -> dict[str, int]:
        return {pattern: n for n, pattern in enumerate(self.phrases.patterns)}

    def place(self, said: re.Match[str]) -> int:
        """Of the phrase among its own."""
        return self._places[said.re.pattern]


@dataclass(frozen=True, slots=True)
class Told:
    """What a line tells of, and in which words."""

    error: KnownError
    said: re.Match[str]

    @property
    def named(self) -> str:
        """A setting, an option, a library, the version that wrote the data; or the empty string."""
        groups = self.said.groupdict()
        if groups.get("data"):
            return f"version {groups['data']}"
        named = groups.get("it") or groups.get("name") or ""
        return _FULL_STOP.sub("", named)

    @property
    def meaning(self) -> str:
        """What the line comes to, as an addition to it; empty where it says so itself."""
        return f" ({self.error.means.replace('{it}', self.named[:60])})" if self.error.means else ""

    @property
    def advice(self) -> dict[str, str]:
        """What to do about it, as the facts ``remedy`` and ``avoid``."""
        facts = {"remedy": self.error.remedy.replace("{it}", (self.named or self.error.named)[:60])}
        return facts | {"avoid": self.error.avoid} if self.error.avoid else facts


def read(path: Path) -> Iterable[KnownError]:
    """The entries of a file, in their order."""
    for name, entry in tomllib.loads(path.read_text(encoding="utf-8")).items():
        yield _known(name, system=path.stem, **entry)


def _known(
    name: str, *, phrases: Iterable[str] = (), meanings: Iterable[str] = (), cause: str = "", **rest: Any
) -> KnownError:
    told = Phrases(phrases) if phrases else lexicon.phrases(*(meanings or [name]))
    typed = {key: rest.pop(key) for key in Remedy.__slots__ if key in rest}
    return KnownError(
        name, Remedy(rest.pop("remedy"), **typed), phrases=told, cause=Cause(cause) if cause else None, **rest
    )


def _order(path: Path) -> tuple[int, str]:
    return (_LAST.index(path.stem) + 1 if path.stem in _LAST else 0, path.stem)


ALL = tuple(error for path in sorted(Path(__file__).parent.glob("*.toml"), key=_order) for error in read(path))
"""Of two that a line tells of, the first counts."""
TELLING = tuple(error for error in ALL if not error.everyday)
EVERYDAY = tuple(error for error in ALL if error.everyday)


@cache
def _by_text() -> tuple[tuple[str, ...], Sequence[KnownError]]:
    """Texts of which each line has one that a telling one is told by, and beside each whose it is."""
    found = [(text, error) for error in TELLING for text in error.phrases.texts]
    return tuple(text for text, _ in found), [error for _, error in found]


def possible_in(said: str | Sieve) -> list[KnownError]:
    """Those of the telling ones of which some words stand in a text in lower case."""
    texts, errors = _by_text()
    sieve = Sieve(said) if isinstance(said, str) else said
    return list(dict.fromkeys(errors[place] for place in sieve.holds(texts)))


@lru_cache(maxsize=2000)
def told_by_product(words: str) -> Told | None:
    """What a product says of somebody, in an event or a condition.

    What any program may say is left out: of a platform it mostly means something else.
    """
    return first_of((error for error in possible_in(words.lower()) if error.system not in _LAST), words)


def advice_about(words: str) -> dict[str, str]:
    """What helps against that; empty where it is not known."""
    told = told_by_product(words)
    return told.advice if told is not None else {}


def first_of(errors: Iterable[KnownError], line: str) -> Told | None:
    """What a line tells of."""
    found = ((error, error.phrases.match(line)) for error in errors)
    told = next((Told(error, said) for error, said in found if said is not None), None)
    return None if told is None else (_read_only(told) or told)


_READ_ONLY = next(error for error in ALL if error.name == "FileSystemReadOnly")


def _read_only(told: Told) -> Told | None:
    """What a line tells of instead, where all that is advised is another owner, and nobody at all can write."""
    if not told.error.of_owner or "read-only" in told.said[0].lower():
        return None
    return first_of([_READ_ONLY], told.said.string)
