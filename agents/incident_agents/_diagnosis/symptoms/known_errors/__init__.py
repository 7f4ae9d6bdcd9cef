"""The catalogue of known errors and their remedies, with one TOML file per product.

See docs/developing.md to add one. Each entry is a table named after the error, with these keys:

phrases         patterns in lexicon syntax; default: the lexicon entry with the table's name
meanings        lexicon entries that match too, instead of that default
means           a clause shown after the quoted line, if the message is not self-explanatory
words           for node errors, the clause that follows the node's name
explanation     what the error means, with closing punctuation; shown before the remedy and in the summary
remedy          what to do; ``{it}`` is the pattern's group ``it``, or else the value of ``named``;
                a command is in backticks, and a placeholder within it is written as ``<NAME>``
target          the object to change, as ``Kind/name``; ``Secret`` alone means the one that the workload uses
creates_target  the target has to be created
expands_volume  the remedy also applies to a VolumeFull finding about the same workload
avoid           tempting actions that do not help or cause harm
cause           overrides the default cause (a crash or no response); ``resource`` and ``condition`` set its facts
rollback        a rollback fixes the error
of_node         the application would work on another node
everyday        healthy applications also log it, so it applies only to lines already selected as errors
outside         it cannot be fixed in the cluster, so no plan is proposed
single          the affected files need exclusive access by one process
quiet           it may be logged at info level
unnoticed       it affects clients while the pod looks healthy, so it applies at any log level and without an alert
for_good        the process keeps running, but the affected work stops until a restart
by_others       another client of the same address causes it
whose           part of the name of the nearby workload that the remedy applies to, if a client logs the error
at_store        the fix is in the data store rather than the client; the file is named after the store's kind
coordinated     the missing state is held in ZooKeeper, ClickHouse Keeper, etcd or Consul
right           the account lacks a permission that a custom resource may grant
asked           it concerns a resource that a controller reconciles; that resource's status takes precedence
of_owner        the remedy changes file ownership, so it does not apply to a read-only file system
unless          another entry that takes precedence if the same log matches both; ``*`` means any other
until           a pattern that marks the error as resolved later in the same log
source          the documentation of the message or remedy
example         a line that must match; ``unlike`` is a similar line that must not
"""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from functools import cache, cached_property, lru_cache
from pathlib import Path
from typing import Any

from incident_agents._diagnosis.remedy import Remedy
from incident_commander._facts.logs import lexicon
from incident_commander._facts.logs.matcher import Phrases
from incident_commander._facts.logs.sieve import Sieve
from incident_commander._facts.rules.loader import InvalidRule, Rule, load_file, load_packaged_signatures
from incident_commander.api.causes import Cause
from incident_commander.api.stored_text import defuse_commands

ANY = "*"
_FOLDER = Path(__file__).parent
_MAX_NAME_LENGTH = 60
_FULL_STOP = re.compile(r"(?<=\w)\.$")
_GENERIC_CATALOGUES = ("migrations", "stores", "programs")
"""Catalogues that apply to any application. They are matched last, after the product-specific ones."""
_APPLICATION_CATALOGUES = frozenset(
    {"dotnet", "elixir", "go", "java", "kubernetes_clients", "node", "php", "python", "ruby", "rust"}
)
"""Catalogues whose remedies change an application's code or settings."""


@dataclass(frozen=True, eq=False)
class KnownError:
    """A catalogue entry. The module docstring describes its fields."""

    name: str
    remedy: str
    phrases: Phrases
    """The patterns, most specific first."""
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
    """The name of the catalogue file, without its extension."""
    condition: str = "MemoryPressure"
    """The node condition, if the cause is NodePressure."""

    @cached_property
    def _pattern_indices(self) -> dict[str, int]:
        return {pattern: n for n, pattern in enumerate(self.phrases.patterns)}

    def get_pattern_index(self, match: re.Match[str]) -> int:
        """Return the index of the matched pattern within this entry."""
        return self._pattern_indices[match.re.pattern]


@dataclass(frozen=True, slots=True)
class KnownErrorMatch:
    """A known error and its regular expression match in a line."""

    error: KnownError
    match: re.Match[str]

    @property
    def captured_name(self) -> str:
        """The captured setting, option, library or data version, or an empty string."""
        groups = self.match.groupdict()
        if groups.get("data"):
            return f"version {groups['data']}"
        name = groups.get("it") or groups.get("name") or ""
        return defuse_commands(_FULL_STOP.sub("", name))

    @property
    def meaning(self) -> str:
        """The entry's ``means`` text in parentheses, to append to the quoted line. Empty if it has none."""
        return f" ({self.error.means.replace('{it}', _shorten_name(self.captured_name))})" if self.error.means else ""

    @property
    def advice(self) -> dict[str, str]:
        """The ``remedy`` and ``avoid`` facts, with placeholders filled in."""
        facts = {"remedy": self.error.remedy.replace("{it}", _shorten_name(self.captured_name or self.error.named))}
        return facts | {"avoid": self.error.avoid} if self.error.avoid else facts


def _shorten_name(name: str) -> str:
    """Elide the middle of a long name, because a truncated path would look like a different path."""
    half = _MAX_NAME_LENGTH // 2
    return name if len(name) <= _MAX_NAME_LENGTH else f"{name[: half - 1]}…{name[-half:]}"


def read(path: Path) -> Iterable[KnownError]:
    """Yield the entries of a catalogue file in order."""
    for rule in load_packaged_signatures(path) if path.parent == _FOLDER else load_file(path):
        if isinstance(rule, InvalidRule):
            raise InvalidRule(f"{path}: {rule}")
        yield _build_error(rule, system=path.stem, **rule.hints)


def _build_error(rule: Rule, *, meanings: Iterable[str] = (), cause: str = "", **hints: Any) -> KnownError:
    """Convert a catalogue rule to a KnownError that matches its patterns and the lexicon entries in ``meanings``."""
    shared = lexicon.get_phrases(*(meanings or ([] if rule.patterns else [rule.name])))
    patterns = Phrases([*shared, *rule.patterns])
    typed = {key: hints.pop(key) for key in Remedy.__slots__ if key in hints}
    remedy = Remedy(rule.remedy, explanation=rule.meaning, error=rule.name, **typed)
    hints |= {"source": rule.link, "cause": Cause(cause) if cause else None}
    return KnownError(rule.name, remedy, patterns, rule.examples[0], rule.counterexamples[0], **hints)


def _get_priority(path: Path) -> tuple[int, str]:
    """Return a sort key that puts product catalogues before generic ones, because the first match wins."""
    return (_GENERIC_CATALOGUES.index(path.stem) + 1 if path.stem in _GENERIC_CATALOGUES else 0, path.stem)


ALL = tuple(error for path in sorted(_FOLDER.glob("*.toml"), key=_get_priority) for error in read(path))
"""All entries in priority order: the first match wins."""
DISTINCTIVE_ERRORS = tuple(error for error in ALL if not error.everyday)
ROUTINE_ERRORS = tuple(error for error in ALL if error.everyday)


@cache
def _build_prefilter() -> tuple[tuple[str, ...], Sequence[KnownError]]:
    """Return the prefilter substrings of all distinctive errors, and the error that each belongs to."""
    pairs = [(text, error) for error in DISTINCTIVE_ERRORS for text in error.phrases.texts]
    return tuple(text for text, _ in pairs), [error for _, error in pairs]


def prefilter_known_errors(text: str | Sieve) -> list[KnownError]:
    """Return the distinctive errors that may match a lower-case text, using a fast substring prefilter."""
    texts, errors = _build_prefilter()
    sieve = Sieve(text) if isinstance(text, str) else text
    return list(dict.fromkeys(errors[index] for index in sieve.find_present(texts)))


@lru_cache(maxsize=2000)
def match_product_error(words: str) -> KnownErrorMatch | None:
    """Match an event or condition message against the product-specific errors.

    Generic application errors are excluded because they usually mean something else in a platform message.
    """
    return match_known_error(
        (error for error in prefilter_known_errors(words.lower()) if error.system not in _GENERIC_CATALOGUES), words
    )


def advise_on_message(message: str) -> dict[str, str]:
    """Return the advice facts for an event or condition message, or an empty dict if it is not a known error."""
    match = match_product_error(message)
    return match.advice if match is not None else {}


def advise_on_core_message(message: str) -> dict[str, str]:
    """Return the advice facts for a message of the kubelet or a built-in controller, where no application runs."""
    excluded = _APPLICATION_CATALOGUES.union(_GENERIC_CATALOGUES)
    match = match_known_error((e for e in prefilter_known_errors(message.lower()) if e.system not in excluded), message)
    return match.advice if match is not None else {}


def match_known_error(errors: Iterable[KnownError], line: str) -> KnownErrorMatch | None:
    """Return the first of the errors that matches the line, or None."""
    attempts = ((error, error.phrases.match(line)) for error in errors)
    first = next((KnownErrorMatch(error, match) for error, match in attempts if match is not None), None)
    return None if first is None else (_match_read_only(first) or first)


_READ_ONLY = next(error for error in ALL if error.name == "FileSystemReadOnly")


def _match_read_only(match: KnownErrorMatch) -> KnownErrorMatch | None:
    """Return the read-only file system error if it also matches, since changing file ownership would not help."""
    if not match.error.of_owner or "read-only" in match.match[0].lower():
        return None
    return match_known_error([_READ_ONLY], match.match.string)
