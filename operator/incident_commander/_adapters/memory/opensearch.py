"""An OpenSearch store with BM25 search. The first write creates the index.

https://docs.opensearch.org/latest/api-reference/document-apis/bulk/, .../api-reference/search-apis/search/
"""

import json
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

import aiohttp

from incident_commander._adapters.http_body import read_body
from incident_commander._adapters.memory.relevance import BM25_SETTINGS, normalise_bm25, parse_min_bm25_score
from incident_commander._adapters.options import parse_address, read_secret, require_option
from incident_commander._adapters.proxy import environment_proxy
from incident_commander._adapters.sessions import open_session
from incident_commander._adapters.tls import ClientTls
from incident_commander._adapters.trust import load_shared_tls
from incident_commander._core.ports import Driver, Options, Similar
from incident_commander._facts.kube import fields
from incident_commander._facts.text.search.terms import build_search_query, extract_terms
from incident_commander.api.pattern import Pattern, parse_pattern
from incident_commander.errors import ConfigurationError, StoreError

_SETTINGS = {
    "url": "server URL, for example https://search.example:9200",
    "index": "index name; defaults to incidents",
    "user": "user name for basic authentication; requires passwordFile",
    "passwordFile": "a file that holds the password; read for each request",
    "caFile": "the CA (PEM) of the server's certificate, if it is not a public one",
    **BM25_SETTINGS,
}
_TIMEOUT = aiohttp.ClientTimeout(total=20)
_BATCH_SIZE = 500
_MAX_RESPONSE_BYTES = 16 * 1024 * 1024


class OpenSearch:
    """``ports.PatternStore``."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def nearest(self, text: str, most: int) -> Sequence[Similar]:
        """Search for past incidents similar to the text, dropping matches below the minimum score."""
        min_score = parse_min_bm25_score(self._options)
        query = {"match": {"text": build_search_query(text)}}
        body = {"size": most, "min_score": min_score, "query": query, "_source": ["pattern"]}
        hits = await self._search(body)
        scored = ((parse_pattern(fields.text(hit, "_source", "pattern")), float(hit["_score"])) for hit in hits)
        return [Similar(hit, normalise_bm25(score, min_score), ()) for hit, score in scored if hit is not None]

    async def listed(self) -> Sequence[Pattern]:
        """Return all past incidents in the index, paginating with ``search_after``.

        See .../search-plugins/searching-data/paginate/ in the OpenSearch documentation.
        """
        patterns: list[Pattern] = []
        body: dict[str, Any] = {"size": _BATCH_SIZE, "sort": ["_id"], "_source": ["pattern"]}
        while hits := await self._search(body):
            patterns += filter(None, (parse_pattern(fields.text(hit, "_source", "pattern")) for hit in hits))
            body["search_after"] = hits[-1]["sort"]
        return patterns

    async def _search(self, body: Mapping[str, Any]) -> list[dict[str, Any]]:
        response = await self._post("_search", json.dumps(body), "application/json", missing={"hits": {"hits": []}})
        return [*response["hits"]["hits"]]

    async def keep(self, patterns: Sequence[Pattern]) -> None:
        """Store past incidents with their search terms, replacing any with the same UID."""
        await self._bulk(
            line
            for pattern in patterns
            for line in (
                {"index": {"_id": pattern.uid}},
                {
                    "text": " ".join(extract_terms(pattern.text)),
                    "pattern": pattern.stored(),
                },
            )
        )

    async def forget(self, uids: Collection[str]) -> None:
        """Delete the past incidents with these UIDs from the store."""
        await self._bulk({"delete": {"_id": uid}} for uid in uids)

    async def _bulk(self, lines: Iterable[Mapping[str, Any]]) -> None:
        """Send bulk requests. Batches have an even number of lines, so an action stays with its document."""
        encoded = [json.dumps(line) + "\n" for line in lines]
        for start in range(0, len(encoded), 2 * _BATCH_SIZE):
            body = "".join(encoded[start : start + 2 * _BATCH_SIZE])
            response = await self._post("_bulk?refresh=wait_for", body, "application/x-ndjson")
            results = [result for item in response["items"] for result in item.values()]
            if refused := [outcome for outcome in results if "error" in outcome]:
                raise StoreError(f"OpenSearch rejected {len(refused)} of {len(results)}: {refused[0]['error']}")

    async def _post(self, path: str, body: str, type_: str, missing: dict[str, Any] | None = None) -> dict[str, Any]:
        """POST to the OpenSearch index and return the JSON response. Raises ``StoreError``.

        ``type_`` is the content type. ``missing``, if given, is returned when the index does not exist.
        """
        options, url = self._options, parse_address(self._options["url"])
        endpoint = f"{str(url).rstrip('/')}/{options.get('index', 'incidents')}/{path}"
        try:
            headers = {"Content-Type": type_}
            if "user" in options:
                login = aiohttp.encode_basic_auth(options["user"], read_secret(options, "passwordFile"), "utf-8")
                headers["Authorization"] = login
            async with (
                open_session(_TIMEOUT, tls=_load_ca(options)) as session,
                session.post(
                    endpoint,
                    data=body.encode(),
                    headers=headers,
                    proxy=environment_proxy(url),
                    allow_redirects=False,
                ) as response,
            ):
                content = await read_body(response, _MAX_RESPONSE_BYTES)
                if response.status == 404 and missing is not None and b"index_not_found_exception" in content:
                    return missing  # nothing was written yet
                if response.status != 200:
                    raise StoreError(f"OpenSearch returned {response.status}: {content[:300].decode(errors='replace')}")
                document: dict[str, Any] = json.loads(content)
                return document
        except (aiohttp.ClientError, TimeoutError, OSError, ValueError, ConfigurationError) as error:
            raise StoreError(f"OpenSearch at {url.host}: {str(error) or type(error).__name__}") from error


def _load_ca(options: Options) -> ClientTls | None:
    try:
        return load_shared_tls(options["caFile"]) if "caFile" in options else None
    except OSError as error:
        raise ConfigurationError(f"caFile: {options['caFile']} cannot be used: {error}") from error


def _check(options: Options) -> None:
    """Validate the OpenSearch store's options. Raises ``ConfigurationError``."""
    _load_ca(options)
    parse_address(require_option(options, "url"))
    parse_min_bm25_score(options)
    if "user" in options:
        read_secret(options, "passwordFile")


DRIVER: Driver[OpenSearch] = Driver("opensearch", _SETTINGS, OpenSearch, _check)
