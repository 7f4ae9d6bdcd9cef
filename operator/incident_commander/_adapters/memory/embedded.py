"""A local store for past Incidents. Large stores get a search index that is rebuilt when stale."""

import hashlib
import shutil
from collections import Counter
from collections.abc import Collection, Sequence
from importlib.metadata import version
from pathlib import Path

from incident_commander._adapters.memory.file import PatternFile
from incident_commander._adapters.memory.texts import NearTexts, write_index
from incident_commander._core.ports import Similar
from incident_commander._facts.text.search.terms import MIN_TEXT_SIMILARITY, extract_terms
from incident_commander._facts.text.search.texts import find_similar_texts
from incident_commander.api.pattern import Pattern
from incident_commander.errors import StoreError

_VERSION = version("incident-commander")
"""Part of the index key, because tokenisation can change between releases."""
_MAX_UNINDEXED_PATTERNS = 5_000
"""Stores up to this size are scanned without an index."""
_EXTRA_HITS = 20
"""Additional index hits to fetch for rescoring."""
_ROUNDING = 1e-5


class EmbeddedStore:
    """A ``PatternStore``."""

    def __init__(self, path: Path, *, may_index: bool = True) -> None:
        self._may_index = may_index
        self._file = PatternFile(path)
        self._indexes = path.with_name(f"{path.name}-index")
        self._opened: dict[str, NearTexts] = {}
        """The open index, keyed by the file's state."""

    def close(self) -> None:
        """Close the database."""
        self._file.close()

    def __len__(self) -> int:
        return len(self._file)

    async def nearest(self, text: str, most: int) -> Sequence[Similar]:
        """Return up to ``most`` past incidents similar to the text, best match first."""
        index = self.index()
        matches = (
            find_similar_texts(text, await self.listed()) if index is None else self._search_index(index, text, most)
        )
        return sorted(matches, key=lambda match: match.share, reverse=True)[:most]

    def _search_index(self, index: NearTexts, text: str, limit: int) -> list[Similar]:
        """Rescore the top index hits, and any further hits whose upper bound could outrank them."""
        search = index.search(text)

        def rescore(numbers: Sequence[int]) -> list[Similar]:
            return [
                *search.iter_matches((item, Counter(extract_terms(item.text))) for item in self._file.patterns(numbers))
            ]

        nearest = index.nearest(search, limit + _EXTRA_HITS)
        matches = rescore([number for number, _ in nearest[:limit]])
        threshold = min(item.share for item in matches) if len(matches) == limit else MIN_TEXT_SIMILARITY
        return matches + rescore([number for number, share in nearest[limit:] if share > threshold + _ROUNDING])

    async def listed(self) -> Sequence[Pattern]:
        """Return all past incidents in the store."""
        return [*self._file.all()]

    async def keep(self, patterns: Sequence[Pattern]) -> None:
        """Insert or replace past incidents by UID, and drop the outdated search indexes."""
        self._file.write([*{pattern.uid: pattern for pattern in patterns}.values()])
        self._drop_indexes()

    async def forget(self, uids: Collection[str]) -> None:
        """Delete the past incidents with these UIDs, and drop the outdated search indexes."""
        self._file.delete(uids)
        self._drop_indexes()

    def index(self) -> NearTexts | None:
        """Return a current index, building it if needed, or None for a small store. Raises ``StoreError``."""
        state = hashlib.sha256(f"{_VERSION} {self._file.state()}".encode()).hexdigest()[:16]
        if state not in self._opened:
            if len(self) <= _MAX_UNINDEXED_PATTERNS:
                return None
            self._opened = {state: self._open_or_build_index(self._indexes / state)}
        return self._opened[state]

    def _open_or_build_index(self, folder: Path) -> NearTexts:
        try:
            return NearTexts(folder)
        except (OSError, ValueError) as error:
            if not self._may_index:
                raise StoreError(
                    f"{self._indexes} is missing or outdated; rebuild it with `memory import --store`"
                ) from error
            self._drop_indexes()
        try:
            self._indexes.mkdir(mode=0o700, exist_ok=True)
            write_index(folder, self._file.texts())
            return NearTexts(folder)
        except (OSError, ValueError) as error:
            raise StoreError(f"{self._indexes} cannot be written: {error}") from error

    def _drop_indexes(self) -> None:
        """Delete the indexes, which still contain terms from replaced or deleted entries."""
        shutil.rmtree(self._indexes, ignore_errors=True)
