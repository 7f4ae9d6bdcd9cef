"""Log patterns by category, with one TOML file per system.

Each key is a category: ``ReadOnly = ['not primary', 'NotWritablePrimary']``. A persistent state that is logged only
once also names the pattern that clears it: ``{ phrase = 'alarm set', until = 'alarm cleared' }``. ``name`` is the
system's display name, and ``hints`` are lowercase substrings that identify lines about it.
"""

import re
import tomllib
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

from incident_commander._facts.logs.matcher import Phrase, Phrases
from incident_commander._facts.logs.system_errors import parse_system_error

FOLDER = Path(__file__).parent
_METADATA_KEYS = ("name", "hints")

Entry = tuple[str, str]
"""A pattern, and the pattern that clears its state (empty if there is none)."""
_CALL_FAMILIES = {
    "DiskFull": ("file", "exec", "fork", "connect", "bind"),
    "TooManyWatches": ("watch",),
    "FileDenied": ("file", "watch", "exec", "shm"),
}
"""Categories whose errno means something else outside these families of system calls."""


class _SystemCallPhrase(Phrase):
    """A pattern that does not apply to the errno of another family of calls."""

    def __init__(self, pattern: str, families: tuple[str, ...]) -> None:
        super().__init__(pattern)
        self._families = families

    def search_prefiltered(self, line: str, low: str) -> re.Match[str] | None:
        match = super().search_prefiltered(line, low)
        error = parse_system_error(line) if match and parse_system_error(match[0]) else None
        return match if error is None or error.family in self._families else None


def build_phrase(category: str, pattern: str) -> Phrase:
    """Return the matcher for one pattern of a category."""
    return _SystemCallPhrase(pattern, _CALL_FAMILIES[category]) if category in _CALL_FAMILIES else Phrase(pattern)


@cache
def load_files() -> Mapping[str, dict[str, Any]]:
    """Load the lexicon files, keyed by file stem."""
    return {path.stem: tomllib.loads(path.read_text(encoding="utf-8")) for path in sorted(FOLDER.glob("*.toml"))}


@cache
def get_entries() -> Mapping[str, Mapping[str, list[Entry]]]:
    """Return the entries, keyed by category and then by system (file stem)."""
    by_category: dict[str, dict[str, list[Entry]]] = {}
    for system, file in load_files().items():
        for category, items in file.items():
            if category not in _METADATA_KEYS:
                pairs = [(item, "") if isinstance(item, str) else (item["phrase"], item["until"]) for item in items]
                by_category.setdefault(category, {})[system] = pairs
    return by_category


@cache
def get_systems() -> Mapping[str, tuple[str, list[str]]]:
    """Return the display name and hints of each named system, keyed by file stem."""
    return {system: (file["name"], file["hints"]) for system, file in load_files().items() if "name" in file}


def get_phrases(*meanings: str) -> Phrases:
    """Return the patterns of all systems in the given categories."""
    known = get_entries()
    if unknown := set(meanings) - known.keys():
        raise KeyError(
            f"unknown log pattern category {', '.join(sorted(unknown))}; {FOLDER} has {', '.join(sorted(known))}"
        )
    return Phrases(
        build_phrase(meaning, phrase)
        for meaning in meanings
        for pairs in known[meaning].values()
        for phrase, _ in pairs
    )
