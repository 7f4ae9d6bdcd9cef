"""Find each workload's request metrics, or explain what is missing."""

from collections.abc import Sequence
from dataclasses import dataclass

from incident_commander._cli.checks.prometheus import PrometheusReader
from incident_commander._core.ports import Object
from incident_commander._facts.metrics.requests.catalogue import FAMILIES
from incident_commander._facts.metrics.requests.discovery import build_survey, run_discovery
from incident_commander._facts.metrics.requests.names import Server, match_any
from incident_commander._facts.metrics.requests.ownership import PROMOTION_ADVICE, format_jobs, quote_job
from incident_commander._facts.metrics.requests.sources import (
    PROFILE,
    Owner,
    RequestSignal,
    Source,
    list_candidates,
)
from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.promql.queries import matches
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Matcher, Selector

_ATTRIBUTE_ADVICE = (
    "if it is this workload's, add the pod's resource attributes with the Collector's k8sattributes processor"
)


@dataclass(frozen=True, slots=True)
class SourceSummary:
    """A source with recent samples."""

    name: str
    metric: str
    signals: Sequence[RequestSignal]
    per_pod: bool


@dataclass(frozen=True, slots=True)
class RequestCoverage:
    """A workload's sources, best first, and what is missing."""

    sources: Sequence[SourceSummary]
    problem: str


async def read_request_coverage(
    prometheus: PrometheusReader, workloads: Sequence[Object], objects: Sequence[Object]
) -> list[RequestCoverage]:
    """Return the coverage of each workload, in order. Raises ``IncidentCommanderError``."""
    # Leaving out the families that the cluster lacks keeps each query short enough for a URL.
    selector = matches(METRIC_NAME, "|".join(family.requests.replace("_count", "(_count)?") for family in FAMILIES))
    present = {s.get(METRIC_NAME) for s in await prometheus.list_series(f"count by ({METRIC_NAME}) ({{{selector}}})")}
    coverage = []
    for workload in workloads:
        candidates = [
            c for c in list_candidates(workload, objects) if present & {c.metric, c.histogram} or c.family == PROFILE
        ]
        sources = candidates and await run_discovery(prometheus.list_series, candidates)
        survey = build_survey(workload, objects, sources)
        summaries = [SourceSummary(s.name, s.metric, sorted(s.signals), bool(s.pod_label)) for s in survey.sources]
        problem = survey.flaw
        if not (problem or survey.sources):
            problem = await _describe_unowned_series(prometheus, Server.of(workload, objects), candidates)
        coverage.append(RequestCoverage(summaries, problem or _describe_problem(workload, objects, survey.sources)))
    return coverage


async def _describe_unowned_series(prometheus: PrometheusReader, server: Server, candidates: Sequence[Source]) -> str:
    """Name the settings that pushed series need, if their job's name or ``target_info`` suggests this workload."""
    metrics: dict[Owner, set[str]] = {}
    for source in candidates:
        if source.owner:
            metrics.setdefault(source.owner, set()).update((source.metric, source.histogram))
    for owner, names in metrics.items():
        label = owner.job_label
        unlabelled = (Matcher(METRIC_NAME, "=~", match_any(names)), owner.namespace._replace(value=""))
        # Only a Collector's scrape gives a pushed series a pod.
        unscraped = [Matcher("pod", "=", "")] if label == "job" else []
        named = (*unlabelled, *unscraped, Matcher(label, "=", server.name))
        placed = format_jobs(label, owner.namespace._replace(operator="!=", value=""))
        claimed = format_jobs(label, owner.namespace, owner.pods)
        for matchers, condition, advice in (
            (unlabelled, f"and on ({label}) {claimed}", PROMOTION_ADVICE),
            (named, f"unless on ({label}) {placed}", f"{_ATTRIBUTE_ADVICE}, and {PROMOTION_ADVICE}"),
        ):
            selector = tree.format_node(Selector(matchers))
            for series in await prometheus.list_series(f"count by ({METRIC_NAME}, {label}) ({selector}) {condition}"):
                job = quote_job(label, series[label])
                return f"{series[METRIC_NAME]} has {job}, but no label that names its pod; {advice}"
    return ""


def _describe_problem(workload: Object, objects: Sequence[Object], sources: Sequence[Source]) -> str:
    if not sources:
        hint = (
            "scrape the pods or their ingress controller"
            if Server.of(workload, objects).services
            else "no Service selects the pods; if they serve requests, scrape them"
        )
        return f"{hint}, or set spec.requestMetrics in a ServiceProfile"
    signals = {signal for source in sources for signal in source.signals}
    return "" if RequestSignal.LATENCY in signals else "latency is not measured: export a request duration histogram"
