"""Amazon S3 Vectors, searched by words (BM25): an index in ``ENHANCED`` mode with one dimension.

Embeddings did not outperform keyword search, so all vectors are the same constant. The index needs ``text``
as a searchable metadata key, and both ``text`` and ``pattern`` as non-filterable keys: filterable metadata is
limited to 2 KB.
"""

from collections.abc import Collection, Sequence
from functools import partial
from typing import Any

from incident_commander._adapters import aws
from incident_commander._adapters.memory.relevance import BM25_SETTINGS, normalise_bm25, parse_min_bm25_score
from incident_commander._adapters.options import require_option
from incident_commander._core.ports import Driver, Options, Similar
from incident_commander._facts.kube import fields
from incident_commander._facts.text.search.terms import build_search_query, extract_terms
from incident_commander.api.pattern import Pattern, parse_pattern
from incident_commander.errors import StoreError

_SETTINGS = {
    "region": "AWS Region, for example eu-central-1",
    "bucket": "name of the vector bucket",
    "index": "name of the vector index",
    **BM25_SETTINGS,
    **aws.SETTINGS,
}
_TIMEOUT_SECONDS = 10.0
_BATCH_SIZE, _MAX_RESULTS, _MAX_QUERY_LENGTH = 500, 100, 1024
"""S3 Vectors API limits."""


class VectorIndex:
    """``ports.PatternStore``."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def nearest(self, text: str, most: int) -> Sequence[Similar]:
        """Search for past incidents similar to the text, dropping matches below the minimum score."""
        query = build_search_query(text)[:_MAX_QUERY_LENGTH]
        if not query:
            return []
        queries = [{"text": query, "metadataKey": "text"}]
        response = await self._call(
            "query_vectors", topK=min(most, _MAX_RESULTS), queryTexts=queries, returnMetadata=True, returnScores=True
        )
        min_score, matches = parse_min_bm25_score(self._options), []
        for vector in response["vectors"]:
            score = max(
                (float(entry["score"]) for entry in vector.get("scores", {}).get("bm25Scores", [])), default=0.0
            )
            pattern = parse_pattern(fields.text(vector, "metadata", "pattern"))
            if pattern is not None and score >= min_score:
                matches.append(Similar(pattern, normalise_bm25(score, min_score), ()))
        return matches

    async def listed(self) -> Sequence[Pattern]:
        """Return all past incidents in the store."""
        vectors = await aws.all_pages(partial(self._call, "list_vectors", returnMetadata=True), "vectors")
        return [*filter(None, (parse_pattern(fields.text(vector, "metadata", "pattern")) for vector in vectors))]

    async def keep(self, patterns: Sequence[Pattern]) -> None:
        """Store past incidents with their search terms, replacing any with the same UID."""
        vectors = [
            {
                "key": pattern.uid,
                "data": {"float32": [1.0]},
                "metadata": {
                    "text": " ".join(extract_terms(pattern.text)),
                    "pattern": pattern.stored(),
                },
            }
            for pattern in patterns
        ]
        for start in range(0, len(vectors), _BATCH_SIZE):
            await self._call("put_vectors", vectors=vectors[start : start + _BATCH_SIZE])

    async def forget(self, uids: Collection[str]) -> None:
        """Delete the past incidents with these UIDs from the store."""
        keys = [*uids]
        for start in range(0, len(keys), _BATCH_SIZE):
            await self._call("delete_vectors", keys=keys[start : start + _BATCH_SIZE])

    async def _call(self, operation: str, **arguments: Any) -> dict[str, Any]:
        """Call an S3 Vectors operation on the configured index. Raises ``StoreError``."""
        options = self._options
        request = {"vectorBucketName": options["bucket"], "indexName": options["index"], **arguments}
        try:
            return await aws.request(
                options,
                "s3vectors",
                options["region"],
                operation,
                request,
                seconds=_TIMEOUT_SECONDS,
                attempts=aws.STORE_ATTEMPTS,
            )
        except aws.ServiceError as error:
            hint = "; create the index with text and pattern in nonFilterableMetadataKeys"
            raise StoreError(f"{error}{hint if 'filterable metadata' in str(error).lower() else ''}") from error


def _check(options: Options) -> None:
    """Validate the S3 Vectors store's options. Raises ``ConfigurationError``."""
    for name in ("region", "bucket", "index"):
        require_option(options, name)
    parse_min_bm25_score(options)
    aws.check(options)


DRIVER: Driver[VectorIndex] = Driver("s3-vectors", _SETTINGS, VectorIndex, _check)
