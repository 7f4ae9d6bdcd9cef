"""Amazon S3 Vectors, searched by words (BM25): an index in ``ENHANCED`` mode with one dimension.

Vectors of models found no more than words do (docs/figures.md), so each has the same number. The index needs ``text``
as a searchable metadata key, and both ``text`` and ``pattern`` as non-filterable keys: filterable metadata is
limited to 2 KB.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from functools import partial
from typing import Any

from incident_commander.adapters import aws
from incident_commander.adapters.memory.relevance import BM25_SETTINGS, least_bm25, share
from incident_commander.adapters.options import required
from incident_commander.api.pattern import Pattern, pattern_in
from incident_commander.errors import StoreError
from incident_commander.evidence import fields
from incident_commander.evidence.terms import terms, wanted
from incident_commander.ports import Driver, Options, Similar

_SETTINGS = {
    "region": "where it is, for example eu-central-1",
    "bucket": "name of the vector bucket",
    "index": "name of the vector index",
    **BM25_SETTINGS,
    **aws.SETTINGS,
}
_SECONDS = 10.0
_AT_ONCE, _MOST, _LONGEST = 500, 100, 1024
"""Vectors of one write, results, and characters of a question, that the service takes."""


class VectorIndex:
    """``ports.PatternStore``."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def nearest(self, text: str, most: int) -> Sequence[Similar]:
        """See ``ports.PatternStore``."""
        words = wanted(text)[:_LONGEST]
        if not words:
            return []
        asked = [{"text": words, "metadataKey": "text"}]
        answer = await self._ask(
            "query_vectors", topK=min(most, _MOST), queryTexts=asked, returnMetadata=True, returnScores=True
        )
        least, found = least_bm25(self._options), []
        for one in answer["vectors"]:
            score = max((float(of["score"]) for of in one.get("scores", {}).get("bm25Scores", [])), default=0.0)
            pattern = pattern_in(fields.text(one, "metadata", "pattern"))
            if pattern is not None and score >= least:
                found.append(Similar(pattern, share(score, least), ()))
        return found

    async def listed(self) -> Sequence[Pattern]:
        """See ``ports.PatternStore``."""
        vectors = await aws.all_pages(partial(self._ask, "list_vectors", returnMetadata=True), "vectors")
        return [*filter(None, (pattern_in(fields.text(one, "metadata", "pattern")) for one in vectors))]

    async def keep(self, patterns: Sequence[Pattern]) -> None:
        """See ``ports.PatternStore``."""
        vectors = [
            {
                "key": one.uid,
                "data": {"float32": [1.0]},
                "metadata": {
                    "text": " ".join(terms(one.text)),
                    "pattern": one.stored(),
                },
            }
            for one in patterns
        ]
        for start in range(0, len(vectors), _AT_ONCE):
            await self._ask("put_vectors", vectors=vectors[start : start + _AT_ONCE])

    async def forget(self, uids: Collection[str]) -> None:
        """See ``ports.PatternStore``."""
        keys = [*uids]
        for start in range(0, len(keys), _AT_ONCE):
            await self._ask("delete_vectors", keys=keys[start : start + _AT_ONCE])

    async def _ask(self, operation: str, **arguments: Any) -> dict[str, Any]:
        options = self._options
        told = {"vectorBucketName": options["bucket"], "indexName": options["index"], **arguments}
        try:
            return await aws.request(
                options, "s3vectors", options["region"], operation, told, seconds=_SECONDS, attempts=aws.STORE_ATTEMPTS
            )
        except aws.ServiceError as error:
            hint = "; create the index with text and pattern in nonFilterableMetadataKeys"
            raise StoreError(f"{error}{hint if 'filterable metadata' in str(error).lower() else ''}") from error


def _check(options: Options) -> None:
    for name in ("region", "bucket", "index"):
        required(options, name)
    least_bm25(options)
    aws.check(options)


DRIVER: Driver[VectorIndex] = Driver("s3-vectors", _SETTINGS, VectorIndex, _check)
