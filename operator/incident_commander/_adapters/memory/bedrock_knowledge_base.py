"""Pages of a Knowledge Base of Amazon Bedrock (``Retrieve``), read as post-mortems. It is filled by its data source."""

import hashlib
import json
import re
from collections.abc import Collection, Mapping, Sequence
from pathlib import PurePosixPath
from typing import Any
from urllib.parse import quote, unquote

from incident_commander._adapters import aws
from incident_commander._adapters.memory.imports import post_mortem
from incident_commander._adapters.memory.imports.entry import Unusable, find_time, link
from incident_commander._adapters.memory.relevance import SETTINGS, parse_min_score
from incident_commander._adapters.options import require_option
from incident_commander._core.ports import Driver, Options, Similar
from incident_commander.api.pattern import MAX_LINKS, UNDATED, Pattern
from incident_commander.errors import StoreError

_SETTINGS = {
    "region": "AWS Region, for example eu-central-1",
    "knowledgeBase": "knowledge base ID, for example ABCDEFGHIJ",
    **SETTINGS,
    **aws.SETTINGS,
}
_TIMEOUT_SECONDS = 10.0
_MAX_QUERY_LENGTH, _MAX_RESULTS = 20_000, 100
"""Limits of the ``Retrieve`` API."""
_VECTOR, _MANAGED = "vectorSearchConfiguration", "managedSearchConfiguration"
_DATE_KEY = re.compile(r"_?(incident[ _]?)?(date|started|began|created)(_?at)?", re.IGNORECASE)
_DATE_LINE = re.compile(rf"^[-*| ]*{_DATE_KEY.pattern}[*_ ]*[:|](?P<value>.+)", re.IGNORECASE | re.MULTILINE)
_TITLE_LINE = re.compile(r"^(?:# |title:)(.+)", re.MULTILINE)


class KnowledgeBase:
    """``ports.PatternStore``, to be read only."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._search = _VECTOR

    async def nearest(self, text: str, most: int) -> Sequence[Similar]:
        """Search for past incidents similar to the text, dropping matches below the minimum score."""
        options, hits = self._options, await self._retrieve(text, most)
        scored = ((_parse_hit(hit), float(hit.get("score", 0))) for hit in hits)
        return [
            Similar(pattern, score, ())
            for pattern, score in scored
            if pattern is not None and score >= parse_min_score(options)
        ]

    async def _retrieve(self, text: str, limit: int) -> list[dict[str, Any]]:
        """Return matching chunks. A managed knowledge base is recognised by its rejection of vector search."""
        options, search = self._options, self._search
        arguments = {
            "knowledgeBaseId": options["knowledgeBase"],
            "retrievalQuery": {"text": text[:_MAX_QUERY_LENGTH]},
            "retrievalConfiguration": {search: {"numberOfResults": min(limit, _MAX_RESULTS)}},
        }
        try:
            response = await aws.request(
                options,
                "bedrock-agent-runtime",
                options["region"],
                "retrieve",
                arguments,
                seconds=_TIMEOUT_SECONDS,
                attempts=aws.STORE_ATTEMPTS,
            )
        except aws.ServiceError as error:
            if search == _VECTOR and error.code == "ValidationException" and "managed" in str(error).lower():
                self._search = _MANAGED
                return await self._retrieve(text, limit)
            raise StoreError(str(error)) from error
        return list(response["retrievalResults"])

    async def listed(self) -> Sequence[Pattern]:
        """Raise ``StoreError``, because listing is not supported."""
        raise StoreError("a knowledge base cannot be listed; view or delete documents in its data source")

    async def keep(self, patterns: Sequence[Pattern]) -> None:
        """Raise ``StoreError``, because the store is read-only."""
        raise StoreError("a knowledge base is read-only; add the files to its data source and sync it")

    async def forget(self, uids: Collection[str]) -> None:
        """Raise ``StoreError``, because the store is read-only."""
        raise StoreError("a knowledge base is read-only; delete the documents from its data source and sync it")


def _parse_hit(hit: Mapping[str, Any]) -> Pattern | None:
    """Convert a retrieved chunk to a Pattern. The location key depends on the data source type."""
    locations = [value for value in hit.get("location", {}).values() if isinstance(value, Mapping)]
    address = next((str(location[name]) for location in locations for name in ("url", "uri") if name in location), "")
    text = hit["content"].get("text", "")
    if not text.strip():
        return None
    name = unquote(PurePosixPath(address).name) or "page"
    header = _build_header(name, text, hit.get("metadata") or {})
    try:
        page = post_mortem.parse_post_mortem(name, header + text)
    except Unusable:
        return None
    source = address or hit.get("documentId") or text
    uid = f"knowledge-base-{hashlib.sha256(source.encode()).hexdigest()[:16]}"
    links = list(dict.fromkeys([*link(_browser_url(address)), *page.links]))[:MAX_LINKS]
    return page.model_copy(update={"uid": uid, "links": links, "source": "knowledge base"})


def _build_header(name: str, chunk: str, metadata: Mapping[str, Any]) -> str:
    """Return front matter and a title for the chunk's document.

    A chunk from the middle has a section's heading and unrelated dates, such as deadlines. Its text is therefore used
    only if it has a date label before the first section.
    """
    head = re.split(r"^##", chunk, maxsplit=1, flags=re.MULTILINE)[0]
    label = _DATE_LINE.search(head)
    heading = _TITLE_LINE.search(head) if label else None
    titles = [str(value) for key, value in metadata.items() if key.lower().endswith("title") and value]
    title = heading[1].strip(" \r\"'") if heading else next(iter(titles), PurePosixPath(name).stem)
    dates = [value for key, value in metadata.items() if _DATE_KEY.fullmatch(key)]
    began = find_time([label["value"] if label else "", name, title, *dates]) or UNDATED
    title = " ".join(title.split())
    front = json.dumps({"title": title, "date": began.isoformat()}, ensure_ascii=False)
    return f"---\n{front}\n---\n" + ("" if heading else f"# {title}\n\n")


def _browser_url(address: str) -> str:
    """Map an S3 URI to the object's page in the AWS console."""
    if not address.startswith("s3://"):
        return address
    bucket, _, key = address.removeprefix("s3://").partition("/")
    return f"https://s3.console.aws.amazon.com/s3/object/{bucket}?prefix={quote(key)}"


def _check(options: Options) -> None:
    """Validate the Bedrock knowledge base's options. Raises ``ConfigurationError``."""
    require_option(options, "region")
    require_option(options, "knowledgeBase")
    parse_min_score(options)
    aws.check(options)


DRIVER: Driver[KnowledgeBase] = Driver("bedrock-knowledge-base", _SETTINGS, KnowledgeBase, _check)
