"""Sample a namespace's traces from before and after the onset."""

import asyncio
from collections import Counter
from datetime import datetime, timedelta
from functools import partial
from itertools import pairwise

from incident_commander._core.ports import Span, Traces
from incident_commander._core.ports.traces import ServiceHistory
from incident_commander._facts.collect.gaps import Gaps
from incident_commander._facts.collect.request_budget import RequestBudget
from incident_commander._facts.collect.scope import BASELINE_LEAD, Limits
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.snapshot.spans import confine_spans
from incident_commander._facts.workloads.topology import LONG_RUNNING_KINDS
from incident_commander.api import kinds

_SOURCE = "traces"
_MIN_WINDOW = timedelta(minutes=1)


async def read_traces(
    traces: Traces,
    namespace: str,
    objects: Objects,
    *,
    target: str,
    onset: datetime,
    calls: RequestBudget,
    limits: Limits,
    gaps: Gaps,
) -> list[Span]:
    """Search the target's service, then the services with the fewest spans so far.

    Each is searched in four windows, because a store returns only the newest or the first traces of a range.
    """
    onset = min(onset, calls.started - _MIN_WINDOW)
    windows = list(pairwise([*(onset - BASELINE_LEAD * factor for factor in (2, 1, 1 / 3, 0)), calls.started]))
    if isinstance(traces, ServiceHistory):
        services = await calls.run(_SOURCE, partial(traces.list_services_between, windows[0][0], calls.started))
    else:
        services = await calls.run(_SOURCE, traces.list_services)
    if services is None:
        return []
    names = list_service_names(namespace, objects)
    pending = sorted(name for name in services if name.removesuffix(f".{namespace}") in names)
    spans: dict[Span, None] = {}
    has_unplaced = has_failed = False
    for _ in range(min(len(pending), limits.trace_services)):
        counts = Counter(span.service for span in spans)
        service = min((name.partition(".")[0] != target, counts[name], name) for name in pending)[2]
        pending.remove(service)
        searches = (partial(traces.search, service, *window, limits.traces) for window in windows)
        results = await asyncio.gather(*(calls.run(_SOURCE, search) for search in searches))
        received = [span for result in results for span in result or ()]
        has_unplaced |= any(not span.namespace for span in received)
        spans |= dict.fromkeys(confine_spans(received, namespace, objects.get(kinds.POD.resource, ())))
        if (has_failed := None in results) or len(spans) >= limits.spans:
            break
    if unseen := set(pending) - {span.service for span in spans}:
        gaps.add(f"{len(unseen)} services were not sampled", _SOURCE)
    if not spans and not has_failed:
        hint = "; set the resource attribute k8s.namespace.name" if has_unplaced else ""
        gaps.add(f"no spans were found for namespace {namespace}{hint}", _SOURCE)
    return list(spans)


def list_service_names(namespace: str, objects: Objects) -> set[str]:
    """Return the names that the namespace's workloads may use as ``service.name``."""
    names = set()
    for kind in (kinds.SERVICE, *LONG_RUNNING_KINDS):
        for obj in (obj for obj in objects.get(kind.resource, ()) if fields.namespace(obj) == namespace):
            template = fields.mapping(obj, "spec", "template")
            labels = fields.strings(template, "metadata", "labels")
            names |= {fields.name(obj), *(value for key, value in labels.items() if key.startswith("app"))}
            variables = (v for c in fields.items(template, "spec", "containers") for v in fields.items(c, "env"))
            names |= {fields.text(v, "value") for v in variables if v.get("name") == "OTEL_SERVICE_NAME"}
    return names
