"""Elasticsearch and OpenSearch, through the ``_search`` API that they share."""

import json
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from datetime import UTC, datetime
from typing import Any

from incident_commander._adapters.logs.store import FLUENT_BIT, SETTINGS, Convention, HttpLogStore
from incident_commander._core.ports import Driver
from incident_commander._core.ports.log_store import LogQuery, StoredLine

_TIME = "@timestamp"
_MESSAGE_FIELDS = ("log", "message", "body.text", "body")
_SHIPPER_FIELDS = re.compile(
    r"@timestamp|@version|_p|logtag|stream|time|source_type|file|log\.(?:offset|flags|file(?:\..+)?)"
    r"|(?:kubernetes|k8s|docker|data_stream|ecs)(?:\..+)?"
    r"|(?:agent|cloud|container|elastic_agent|host|input|orchestrator|resource)\..+"
)
_OUTCOME_FIELDS = re.compile(r"(?:log\.)?level|levelname|severity|(?:err|error|exception)(?:\..+)?")
_STRICT = {"allow_partial_search_results": "false", "allow_no_indices": "false"}


class Elasticsearch(HttpLogStore):
    """``ports.LogStore``."""

    async def _search(self, query: LogQuery, names: Convention) -> Iterable[StoredLine]:
        exact = {**self._match, **({names.container: query.container} if query.container else {})}
        exact[names.namespace] = query.namespace
        filters = [_build_filter("term", *pair) for pair in exact.items()]
        filters += [_build_filter("prefix", names.pod, query.pod_prefix)] if query.pod_prefix else []
        filters.append({"range": {_TIME: {"gte": query.start.isoformat(), "lte": query.end.isoformat()}}})
        search = {
            "size": query.limit,
            "sort": [{_TIME: {"order": "desc", "numeric_type": "date", "unmapped_type": "date"}}],
            "query": {"bool": {"filter": filters}},
        }
        path = f"{self._options.get('index', 'logs-*')}/_search"
        lines = []
        for hit in json.loads(await self._request("POST", path, {}, params=_STRICT, json=search))["hits"]["hits"]:
            row = dict(_flatten(hit["_source"]))
            # On a text field, the term "shop" also matches the namespace "shop-admin".
            if all(row.get(name) == value for name, value in exact.items()):
                text = _rebuild_line(_strip_metadata(hit["_source"], {*names, *exact}), names)
                at = datetime.fromtimestamp(hit["sort"][0] / 1000, UTC)
                lines.append(StoredLine(at, row.get(names.pod, ""), row.get(names.container, ""), text))
        return lines


def _rebuild_line(record: Mapping[str, Any], names: Convention) -> str:
    """Return the original line, or the application's fields as JSON if the shipper replaced the line with them."""
    values = dict(_flatten(record))
    name = next((name for name in _MESSAGE_FIELDS if name in values), None)
    if name is not None:
        # Fluent Bit's own field is "log". Other shippers use "message", and add fields that the application never had.
        has_parsed_fields = len(values) > 1 if names == FLUENT_BIT else any(map(_OUTCOME_FIELDS.fullmatch, values))
        if name != "message" or not has_parsed_fields or values[name].startswith("{"):
            return values[name]
    for wrapper in ("log_processed", "body", "structured"):
        record = record[wrapper] if isinstance(record.get(wrapper), dict) and name is None else record
    return json.dumps(record, ensure_ascii=False, separators=(",", ":")) if record else ""


def _strip_metadata(document: Mapping[str, Any], origin: Collection[str], prefix: str = "") -> dict[str, Any]:
    """Remove the shipper's fields, including those named in ``origin``."""
    record = {
        key: _strip_metadata(value, origin, f"{prefix}{key}.") if isinstance(value, dict) else value
        for key, value in document.items()
        if prefix + key not in origin and not _SHIPPER_FIELDS.fullmatch(prefix + key)
    }
    return {key: value for key, value in record.items() if value != {}}


def _build_filter(kind: str, name: str, value: str) -> dict[str, Any]:
    """Match the ``.keyword`` subfield that dynamic mapping adds or, where there is none, the field itself."""
    keyword = f"{name}.keyword"
    plain = {"bool": {"filter": {kind: {name: value}}, "must_not": {"exists": {"field": keyword}}}}
    return {"bool": {"should": [{kind: {keyword: value}}, plain], "minimum_should_match": 1}}


def _flatten(document: Mapping[str, Any], prefix: str = "") -> Iterator[tuple[str, str]]:
    """Yield dotted names and values. OpenTelemetry's resource attributes are also searchable without their prefix."""
    for key, value in document.items():
        if isinstance(value, dict):
            yield from _flatten(value, f"{prefix}{key}.")
        else:
            yield prefix + key, str(value)
            yield (prefix + key).removeprefix("resource.attributes."), str(value)


_SETTINGS = {**SETTINGS, "index": "the index pattern; logs-* by default"}
DRIVERS = [Driver(name, _SETTINGS, Elasticsearch, Elasticsearch, ("url",)) for name in ("elasticsearch", "opensearch")]
