"""Convert spans from and to OTLP JSON, and confine them to a namespace.

https://opentelemetry.io/docs/specs/otlp/#json-protobuf-encoding
"""

import base64
import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import cache, lru_cache
from typing import Any, get_args

from incident_commander._core.ports import Object, Span
from incident_commander._core.ports.traces import SpanKind
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import find_controller
from incident_commander._facts.snapshot.citing import redact_and_truncate

MAX_SPANS = 200_000
_MAX_NAME_LENGTH = 253
_KIND_NUMBERS: dict[SpanKind, int] = {kind: number for number, kind in enumerate(get_args(SpanKind), 1)}
_KINDS = {key: kind for kind, number in _KIND_NUMBERS.items() for key in (str(number), f"SPAN_KIND_{kind.upper()}")}
_ERROR = 2
_PEER_ATTRIBUTES = ("peer.service", "server.address", "net.peer.name")
_QUERY_OR_LITERAL = re.compile(r"\?\S+|'.*")


def parse_otlp(document: Any) -> tuple[list[Span], int]:
    """Return the spans of an OTLP document or a Jaeger or Tempo response, and the number of invalid spans.

    Raises ValueError if the document is not OTLP.
    """
    body = document.get("result", document.get("trace", document)) if isinstance(document, dict) else None
    if not isinstance(body, dict) or (body and not body.keys() & {"resourceSpans", "batches"}):
        raise ValueError("expected OTLP JSON with resourceSpans")
    spans, invalid = [], 0
    for batch in fields.items(body, "resourceSpans") or fields.items(body, "batches"):
        resource = _read_attributes(batch.get("resource"))
        for entry in (entry for scope in fields.items(batch, "scopeSpans") for entry in fields.items(scope, "spans")):
            try:
                spans.append(_parse_span(entry, resource))
            except KeyError, TypeError, ValueError, OverflowError:
                invalid += 1
    return spans, invalid


def _read_attributes(owner: Any) -> dict[str, str]:
    return {fields.text(a, "key"): fields.text(a, "value", "stringValue") for a in fields.items(owner, "attributes")}


def _parse_span(entry: Object, resource: dict[str, str]) -> Span:
    start, end = int(entry["startTimeUnixNano"]), int(entry["endTimeUnixNano"])
    if not 0 < start <= end < 2**63:
        raise ValueError("invalid time range")
    kind = _KINDS.get(str(entry.get("kind")), "internal")
    attributes = _read_attributes(entry) if kind == "client" and "attributes" in entry else {}
    return Span(
        _parse_id(entry["traceId"]),
        _parse_id(entry["spanId"]),
        _parse_id(entry.get("parentSpanId") or ""),
        resource["service.name"],
        str(entry.get("name", "")),
        kind,
        start / 1e9,
        (end - start) / 1e9,
        "status" in entry and fields.value(entry, "status", "code") in (_ERROR, "STATUS_CODE_ERROR"),
        resource.get("k8s.namespace.name", ""),
        resource.get("k8s.pod.name") or resource.get("host.name", ""),
        next(filter(None, map(attributes.get, _PEER_ATTRIBUTES)), "") if attributes else "",
    )


@lru_cache(maxsize=1024)  # A trace repeats its ID and those of parent spans.
def _parse_id(value: Any) -> str:
    """Return a trace or span ID in hexadecimal. Tempo sends base64, which is always padded at these lengths."""
    text = str(value)[:64]
    return base64.b64decode(text).hex() if text.endswith("=") else text.lower()


def format_otlp(spans: Iterable[Span]) -> Object:
    """Return the spans as an OTLP JSON document."""
    by_resource: dict[tuple[str, str, str], list[Object]] = {}
    for span in spans:
        start = round(span.start * 1e9)
        by_resource.setdefault((span.service, span.namespace, span.pod), []).append(
            {
                "traceId": span.trace_id,
                "spanId": span.span_id,
                "parentSpanId": span.parent_id,
                "name": span.name,
                "kind": _KIND_NUMBERS[span.kind],
                "startTimeUnixNano": str(start),
                "endTimeUnixNano": str(start + round(span.duration * 1e9)),
                "attributes": _format_attributes([("peer.service", span.peer)]),
                "status": {"code": _ERROR} if span.failed else {},
            }
        )
    keys = ("service.name", "k8s.namespace.name", "k8s.pod.name")
    batches = [
        {
            "resource": {"attributes": _format_attributes(zip(keys, values, strict=True))},
            "scopeSpans": [{"spans": group}],
        }
        for values, group in by_resource.items()
    ]
    return {"resourceSpans": batches}


def _format_attributes(pairs: Iterable[tuple[str, str]]) -> list[Object]:
    return [{"key": key, "value": {"stringValue": value}} for key, value in pairs if value]


def redact_spans(spans: Iterable[Span]) -> Iterator[Span]:
    """Yield each span once, with secrets, query strings and SQL literals removed from its names."""
    redact = cache(
        lambda names: tuple(redact_and_truncate(_QUERY_OR_LITERAL.sub("?", n), _MAX_NAME_LENGTH) for n in names)
    )
    for span in {(span.trace_id, span.span_id, span.kind): span for span in spans}.values():
        names = span.service, span.name, span.pod, span.peer
        service, name, pod, peer = redacted = redact(names)
        yield span if redacted == names else replace(span, service=service, name=name, pod=pod, peer=peer)


def confine_spans(spans: Iterable[Span], namespace: str, pods: Iterable[Object]) -> list[Span]:
    """Return the redacted spans that are known to come from the namespace.

    A span without a namespace must name one of its ``pods`` that has a random name. The names of services and of
    StatefulSet pods prove nothing, because other tenants use them too.
    """
    unique_names = {
        fields.name(pod)
        for pod in pods
        if fields.namespace(pod) == namespace
        and (owner := find_controller(pod)) is not None
        and owner.kind in ("ReplicaSet", "DaemonSet", "Job")
    }
    placed = (replace(s, namespace=namespace) if not s.namespace and s.pod in unique_names else s for s in spans)
    return list(redact_spans(span for span in placed if span.namespace == namespace))
