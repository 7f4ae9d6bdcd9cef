"""An index of OpenSearch, searched by words (BM25, its default). It is made by the first write.

https://docs.opensearch.org/latest/api-reference/document-apis/bulk/, .../api-reference/search-apis/search/
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

import aiohttp

from incident_commander.adapters.http_body import body_of
from incident_commander.adapters.memory.relevance import BM25_SETTINGS, least_bm25, share
from incident_commander.adapters.options import address, required, secret
from incident_commander.adapters.proxy import environment_proxy
from incident_commander.adapters.tls import ClientTls
from incident_commander.api.pattern import Pattern, pattern_in
from incident_commander.errors import ConfigurationError, StoreError
from incident_commander.evidence import fields
from incident_commander.evidence.terms import terms, wanted
from incident_commander.ports import Driver, Options, Similar

_SETTINGS = {
    "url": "its address, for example https://search.example:9200",
    "index": "name of the index: incidents if it is not set",
    "user": "who logs in, with passwordFile",
    "passwordFile": "a file that holds the password; read for each request",
    "caFile": "the CA (PEM) of the server's certificate, if it is not a public one",
    **BM25_SETTINGS,
}
_PATIENCE = aiohttp.ClientTimeout(total=20)
_AT_ONCE = 500
_LARGEST_ANSWER = 16 * 1024 * 1024


class OpenSearch:
    """``ports.PatternStore``."""

    def __init__(self, options: Options) -> None:
        self._options = options

    async def nearest(self, text: str, most: int) -> Sequence[Similar]:
        """See ``ports.PatternStore``."""
        least = least_bm25(self._options)
        query = {"match": {"text": wanted(text)}}
        body = {"size": most, "min_score": least, "query": query, "_source": ["pattern"]}
        hits = await self._search(body)
        found = ((pattern_in(fields.text(one, "_source", "pattern")), float(one["_score"])) for one in hits)
        return [Similar(one, share(score, least), ()) for one, score in found if one is not None]

    async def listed(self) -> Sequence[Pattern]:
        """See ``ports.PatternStore``. Page by page: .../search-plugins/searching-data/paginate/, ``search_after``."""
        found: list[Pattern] = []
        body: dict[str, Any] = {"size": _AT_ONCE, "sort": ["_id"], "_source": ["pattern"]}
        while hits := await self._search(body):
            found += filter(None, (pattern_in(fields.text(one, "_source", "pattern")) for one in hits))
            body["search_after"] = hits[-1]["sort"]
        return found

    async def _search(self, body: Mapping[str, Any]) -> list[dict[str, Any]]:
        answer = await self._ask("_search", json.dumps(body), "application/json", missing={"hits": {"hits": []}})
        return [*answer["hits"]["hits"]]

    async def keep(self, patterns: Sequence[Pattern]) -> None:
        """See ``ports.PatternStore``."""
        await self._bulk(
            line
            for one in patterns
            for line in (
                {"index": {"_id": one.uid}},
                {
                    "text": " ".join(terms(one.text)),
                    "pattern": one.stored(),
                },
            )
        )

    async def forget(self, uids: Collection[str]) -> None:
        """See ``ports.PatternStore``."""
        await self._bulk({"delete": {"_id": uid}} for uid in uids)

    async def _bulk(self, lines: Iterable[Mapping[str, Any]]) -> None:
        """A write is an even number of lines, a deletion one: both end where a part of the request may end."""
        all_ = [json.dumps(line) + "\n" for line in lines]
        for start in range(0, len(all_), 2 * _AT_ONCE):
            body = "".join(all_[start : start + 2 * _AT_ONCE])
            answer = await self._ask("_bulk?refresh=wait_for", body, "application/x-ndjson")
            results = [result for item in answer["items"] for result in item.values()]
            if refused := [one for one in results if "error" in one]:
                raise StoreError(f"OpenSearch did not take {len(refused)} of {len(results)}: {refused[0]['error']}")

    async def _ask(self, what: str, body: str, type_: str, missing: dict[str, Any] | None = None) -> dict[str, Any]:
        options, url = self._options, address(self._options["url"])
        place = f"{str(url).rstrip('/')}/{options.get('index', 'incidents')}/{what}"
        try:
            headers = {"Content-Type": type_}
            if "user" in options:
                login = aiohttp.encode_basic_auth(options["user"], secret(options, "passwordFile"), "utf-8")
                headers["Authorization"] = login
            async with (
                aiohttp.ClientSession(timeout=_PATIENCE) as session,
                session.post(
                    place,
                    data=body.encode(),
                    headers=headers,
                    proxy=environment_proxy(url),
                    ssl=_load_ca(options) or True,
                    allow_redirects=False,
                ) as answer,
            ):
                content = await body_of(answer, _LARGEST_ANSWER)
                if answer.status == 404 and missing is not None and b"index_not_found_exception" in content:
                    return missing  # nothing was written yet
                if answer.status != 200:
                    raise StoreError(f"OpenSearch answered {answer.status}: {content[:300].decode(errors='replace')}")
                found: dict[str, Any] = json.loads(content)
                return found
        except (aiohttp.ClientError, TimeoutError, OSError, ValueError, ConfigurationError) as error:
            raise StoreError(f"OpenSearch at {url.host}: {str(error) or type(error).__name__}") from error


def _load_ca(options: Options) -> ClientTls | None:
    try:
        return ClientTls(options["caFile"]) if "caFile" in options else None
    except OSError as error:
        raise ConfigurationError(f"caFile: {options['caFile']} cannot be used: {error}") from error


def _check(options: Options) -> None:
    _load_ca(options)
    address(required(options, "url"))
    least_bm25(options)
    if "user" in options:
        secret(options, "passwordFile")


DRIVER: Driver[OpenSearch] = Driver("opensearch", _SETTINGS, OpenSearch, _check)
