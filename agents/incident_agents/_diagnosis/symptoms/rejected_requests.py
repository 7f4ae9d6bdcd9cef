"""Detect routes on which most current requests get the same 4xx status."""

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.ingresses import get_upstreams
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, build_target_ref
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation

_REQUEST = re.compile(
    r"\"(?P<method>GET|POST|PUT|PATCH|DELETE) (?:https?://[^/\s]+)?/(?P<path>[^/\s?\"]*)[^\"]{0,800}\""
    r" (?P<status>[1-5]\d\d)\b"
)
"""The Common Log Format, used by NGINX, Apache, Traefik and others."""
_SIZE_LIMIT_STATUSES = {
    "413": "the body is larger than allowed",
    "414": "the URL is too long",
    "431": "the headers are too large",
}
"""Statuses for exceeded size limits. These are never normal for most requests to a route."""
_MIN_REQUESTS, _MIN_REJECTED_RATIO = 10, 0.8
_BODY_SIZE = "nginx.ingress.kubernetes.io/proxy-body-size"


@dataclass(frozen=True, slots=True)
class RejectedRequests:
    """Rejected requests on one route. ``source`` is the Ingress named in the log, or else the pod that wrote it."""

    source: TargetRef
    count: int
    description: str
    citations: tuple[Citation, ...]


def find_rejected_requests(case: Case) -> RejectedRequests | None:
    """Return the route with the most rejections. Routes that always failed are ignored, except for size limits."""
    return case.memoize(
        "refusing", lambda: max(_iter_rejections(case), key=lambda rejection: rejection.count, default=None)
    )


def _iter_rejections(case: Case) -> Iterator[RejectedRequests]:
    """Yield the routes in scope on which access logs show that most requests now get the same 4xx status."""
    for log in case.evidence.logs:
        pod = case.find(kinds.POD, log.namespace, log.pod)
        if pod is None or log.previous or log.sampled:
            continue
        for route, status, indices in _iter_rejected_routes(case, log):
            line = log.lines[indices[-1]]
            ingress = _find_ingress(case, line)
            source = build_target_ref(ingress or pod)
            if case.is_in_scope(str(source), source.namespace):
                detail = (
                    f" ({_SIZE_LIMIT_STATUSES[status]}{_describe_body_limit(ingress, status, line)})"
                    if status in _SIZE_LIMIT_STATUSES
                    else ""
                )
                summary = f"most {route} requests return {status}{detail}"
                yield RejectedRequests(source, len(indices), summary, (citing.cite_log(log, line),))


def _iter_rejected_routes(case: Case, log: Log) -> Iterator[tuple[str, str, list[int]]]:
    """Yield the route (method and first path segment), status and line indices of each ongoing rejection."""
    parsed = case.listen(log)
    routes: dict[str, list[tuple[int, str]]] = {}
    for group in parsed.iter_containing(('" 4', '" 2', '" 3')):
        if (request := _REQUEST.search(group.line)) is not None:
            route = f"{request['method']} /{request['path']}"
            routes.setdefault(route, []).extend((index, request["status"]) for index in group.indexes)
    for route, responses in routes.items():
        responses.sort()
        for status, count in Counter(status for _, status in responses if status.startswith("4")).most_common(1):
            indices = [index for index, code in responses if code == status]
            since = [code for index, code in responses if index >= indices[0]]
            is_abnormal = len(responses) - len(since) >= _MIN_REQUESTS or status in _SIZE_LIMIT_STATUSES
            is_ongoing = (
                count >= _MIN_REQUESTS
                and count >= _MIN_REJECTED_RATIO * len(since)
                and parsed.recency(indices[-1]) >= RECENCY_CURRENT
            )
            if is_abnormal and is_ongoing:
                yield route, status, indices


def _find_ingress(case: Case, line: str) -> Object | None:
    """Return the Ingress whose upstream an ingress-nginx log line names."""
    by_upstream = get_upstreams(case).items() if "] [" in line else ()
    return next((ingress for name, ingress in by_upstream if f" [{name}] " in line), None)


def _describe_body_limit(ingress: Object | None, status: str, line: str) -> str:
    """Describe the Ingress body size limit if the proxy returned the 413.

    A backend's 413 appears twice in the line.
    """
    if ingress is None or status != "413" or line.count(" 413") > 1:
        return ""
    allowed = fields.strings(ingress, "metadata", "annotations").get(_BODY_SIZE)
    return f": {_BODY_SIZE} is {allowed}" if allowed else f": the Ingress has no {_BODY_SIZE}"
