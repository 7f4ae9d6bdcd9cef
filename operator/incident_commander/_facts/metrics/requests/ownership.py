"""Decide whose requests an OpenTelemetry pipeline's series count, if their own labels do not show it.

Unless a receiver promotes resource attributes, a series has only ``job`` and ``instance``, and ``target_info`` names
the pod. A job is read only if all its instances belong to one owner. Sources thereby remain plain selectors.
"""

import zlib
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import replace

from incident_commander._facts.metrics.requests.expressions import add_label
from incident_commander._facts.metrics.requests.flaws import Labels
from incident_commander._facts.metrics.requests.names import match_any
from incident_commander._facts.metrics.requests.sources import PROFILE, Owner, Source
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher, Selector
from incident_commander._facts.snapshot.citing import redact_and_truncate

PROMOTION_ADVICE = (
    "promote k8s.namespace.name and k8s.pod.name to labels with otlp.promote_resource_attributes (Prometheus), "
    "-distributor.otel-promote-resource-attributes (Mimir) or resource_to_telemetry_conversion (Collector)"
)
FORWARDING_LABELS = ("k8s_pod_name", "exported_job")
"""The labels that ``is_forwarded`` reads."""
_CLAIM, _CONFLICT = "request_claim", "request_conflict"
_LOOKBACK_SECONDS = 7200
"""Longer than the baseline with which a regression is compared."""
_MAX_JOB_LENGTH = 63


def format_claims(candidates: Iterable[Source]) -> list[str]:
    """Return the instant queries for the jobs that ``target_info`` assigns to the candidates' pods."""
    return [
        add_label(format_jobs(owner.job_label, owner.namespace, owner.pods, *owner.conditions), _CLAIM, _tag(owner))
        for owner in _list_owners(candidates)
    ]


def format_jobs(job_label: str, *matchers: Matcher) -> str:
    """Return the PromQL for the jobs that recently had a matching series of ``target_info``."""
    selector = Selector((Matcher(METRIC_NAME, "=", "target_info"), *matchers), _LOOKBACK_SECONDS)
    return f"count by ({job_label}) (last_over_time({tree.format_node(selector)}))"


async def resolve_jobs(
    run: Callable[[Sequence[str]], Awaitable[Sequence[Labels]]], candidates: Sequence[Source], claims: Sequence[Labels]
) -> list[Source]:
    """Narrow the candidates that have an owner to its jobs, and drop those without any.

    ``claims`` holds the results of ``format_claims``. If there are none, ``run`` receives no query. A source whose jobs
    are all shared with other pods gets a flaw, and must not be measured.
    """
    claimed = {owner: jobs for owner in _list_owners(candidates) if (jobs := _select_jobs(owner, _CLAIM, claims))}
    conflicts = await run([_format_conflicts(owner, jobs) for owner, jobs in claimed.items()])
    resolved = []
    for source in candidates:
        if source.owner is None:
            resolved.append(_exclude_claimed(source, claimed))
        elif source.owner in claimed:
            shared = _select_jobs(source.owner, _CONFLICT, conflicts)
            resolved.append(_narrow(source, source.owner.job_label, claimed[source.owner], shared))
    return resolved


def is_forwarded(source: Source, counted: Sequence[Labels]) -> bool:
    """Return True if the source's scraped pod exports other pods' requests, as a shared Collector does."""
    if not is_scraped_pod(source):
        return False
    jobs = {(series.get("pod"), series.get("exported_job")) for series in counted}
    names_another_pod = any(series.get("k8s_pod_name") not in (None, series.get("pod")) for series in counted)
    return names_another_pod or len(jobs) > len({pod for pod, _ in jobs})


def is_scraped_pod(source: Source) -> bool:
    """Return True if only the scrape's ``pod`` label ties a catalogue source to its workload."""
    return source.family != PROFILE and source.pod_label == "pod" and any(m.label == "pod" for m in source.scope)


def quote_job(label: str, job: str) -> str:
    """Format a job's label for a message."""
    return f'{label}="{redact_and_truncate(job, _MAX_JOB_LENGTH)}"'


def _list_owners(candidates: Iterable[Source]) -> list[Owner]:
    return list(dict.fromkeys(source.owner for source in candidates if source.owner))


def _tag(owner: Owner) -> str:
    """Return a short name for an owner. Bundles store it."""
    return f"o{zlib.crc32(repr([owner.job_label, *owner.namespace, *owner.pods]).encode()):x}"


def _select_jobs(owner: Owner, label: str, results: Sequence[Labels]) -> set[str]:
    tag = _tag(owner)
    return {series[owner.job_label] for series in results if series.get(label) == tag}


def _format_conflicts(owner: Owner, jobs: Iterable[str]) -> str:
    """Return the PromQL for those of the jobs that also run in another namespace or workload, or in unnamed pods."""
    named = Matcher(owner.job_label, "=~", match_any(jobs))
    others = (owner.namespace._replace(operator="!="), owner.pods._replace(operator="!~"))
    promql = " or ".join(format_jobs(owner.job_label, named, other) for other in others)
    return add_label(promql, _CONFLICT, _tag(owner))


def _narrow(source: Source, label: str, jobs: set[str], shared: set[str]) -> Source:
    unresolved, own = Matcher(label, "=~", ""), jobs - shared
    scope = tuple(m._replace(value=match_any(own or jobs)) if m == unresolved else m for m in source.scope)
    flaw = "" if own else f"{quote_job(label, min(jobs))} counts the requests of other pods too; {PROMOTION_ADVICE}"
    return replace(source, scope=scope, owner=None, flaw=flaw)


def _exclude_claimed(source: Source, claimed: dict[Owner, set[str]]) -> Source:
    """Let ``target_info`` overrule a job's name. ``service.namespace`` need not be the Kubernetes namespace."""
    for owner, jobs in claimed.items():
        named = [m for m in source.scope if (m.label, m.operator) == (owner.job_label, "=~")]
        if taken := match_any(job for job in jobs for m in named if m.matches({m.label: job})):
            source = replace(source, scope=(*source.scope, Matcher(owner.job_label, "!~", taken)))
    return source
