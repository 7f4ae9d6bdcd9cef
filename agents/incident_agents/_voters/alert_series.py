"""The series behind a custom alert, and the workloads that they come from.

Values are read only from the Incident's namespace. An Incident in the operator's namespace also sees series without a
namespace, and the names of other namespaces' workloads. ``spec.targetRef`` is never set, so no policy allows a write.
"""

import re
from dataclasses import replace
from datetime import timedelta
from functools import partial, reduce

from incident_agents._diagnosis.brief import append_note
from incident_agents._diagnosis.symptoms.alert_values import (
    describe_contributors,
    describe_trend,
    matches_alert,
)
from incident_agents._diagnosis.symptoms.alerts import is_status_or_scrape_alert
from incident_commander._core.ports import Clock, Cluster, Metrics, Query
from incident_commander._facts.collect.gaps import Gaps
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.request_budget import RequestBudget
from incident_commander._facts.collect.scope import Limits, Scope
from incident_commander._facts.intake.target import TARGET_LABELS, Candidates, get_candidates
from incident_commander._facts.kube.listing import SELECTING_KINDS
from incident_commander._facts.kube.owners import list_owner_chain
from incident_commander._facts.metrics.symptoms.reader import SYMPTOM_QUERY
from incident_commander._facts.promql import queries
from incident_commander._facts.promql.alert_expression import COUNTER_SUFFIXES, build_series_query, list_selectors
from incident_commander._facts.promql.scraping import format_matchers
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence, build_target_ref
from incident_commander.api import kinds
from incident_commander.api.evaluation import is_measured
from incident_commander.api.incident import Alert, Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import MIN_CONFIDENCE, Citation, Diagnosis

_LIMITS = Limits(seconds=3.0)
_OWNER_SCOPE = Scope((*SELECTING_KINDS, kinds.POD, kinds.CRON_JOB, kinds.SERVICE), logs=False, metrics=False)
_SOURCE_LABELS = (*TARGET_LABELS, *(f"exported_{label}" for label in TARGET_LABELS), "job", "app", "uid")
_LABEL_NAME = re.compile(r"[a-zA-Z_][a-zA-Z0-9_]*")
_LOOKBACK, _STEP_SECONDS = timedelta(minutes=30), 30
_MAX_LISTED, _MAX_SOURCE_SERIES = 3, 200


class AlertSeries:
    """The lookups for one diagnosis. A failed query becomes a gap."""

    def __init__(
        self, cluster: Cluster, metrics: Metrics | None, clock: Clock, incident: Incident, operator_namespace: str
    ) -> None:
        self._cluster, self._metrics, self._clock = cluster, metrics, clock
        self._namespace = incident.metadata.namespace or operator_namespace
        self._is_cluster_level = self._namespace == operator_namespace
        spec = incident.spec
        custom = (alert for alert in spec.alerts if is_measured(alert) and not is_status_or_scrape_alert(alert))
        self._alert = None if spec.storm or spec.prediction else next(custom, None)
        self._gaps = Gaps()
        self._sources: list[TargetRef] = []

    async def infer_target(self, evidence: Evidence) -> Evidence:
        """Focus evidence that has no target on the workload that all of the alert's series come from."""
        if evidence.target is not None or self._alert is None or self._metrics is None:
            return evidence
        named = await self._query_sources(self._metrics, self._alert)
        namespaces, owners = {entry.namespace for entry in named}, evidence
        if self._is_cluster_level and len(namespaces) == 1 and (namespace := namespaces.pop()):
            owners = await gather(
                None,
                cluster=self._cluster,
                metrics=None,
                clock=self._clock,
                namespace=namespace,
                scope=_OWNER_SCOPE,
                limits=_LIMITS,
            )
        sources = {find_named_owner(owners, entry) for entry in named}
        self._sources = sorted(filter(None, sources), key=str)
        if len(sources) == 1 and self._sources and self._sources[0].namespace == self._namespace:
            return replace(evidence, target=self._sources[0])
        return evidence

    async def annotate(self, diagnosis: Diagnosis) -> Diagnosis:
        """Add the series and their sources to the top hypothesis if the cause or the target is uncertain."""
        if self._alert is None or self._metrics is None or not diagnosis.hypotheses:
            return diagnosis
        top, *others = diagnosis.hypotheses
        if top.confidence >= MIN_CONFIDENCE and not self._sources:
            return diagnosis
        is_described = any(citation.path == SYMPTOM_QUERY for citation in top.evidence)
        cited = [] if is_described else await self._cite_series(self._metrics, self._alert)
        notes = [f"the alert's value is {citation.value}" for citation in cited[:1]]
        notes += () if is_described else filter(None, [await self._describe_contributors(self._metrics, self._alert)])
        if self._sources:
            more = f" and {len(self._sources) - _MAX_LISTED} more" if self._sources[_MAX_LISTED:] else ""
            notes.append(f"the alert's series come from {', '.join(map(str, self._sources[:_MAX_LISTED]))}{more}")
        top = reduce(append_note, notes, top).model_copy(update={"evidence": [*cited, *top.evidence][:12]})
        gaps = [*diagnosis.gaps, *map(citing.redact_and_truncate, self._gaps.format_messages(_MAX_LISTED))]
        return diagnosis.model_copy(update={"hypotheses": [top, *others], "gaps": gaps[:16]})

    async def _query_sources(self, metrics: Metrics, alert: Alert) -> set[Candidates]:
        """Return the objects that the input series name, or none if the result is incomplete."""
        budget, named = RequestBudget(self._clock, _LIMITS, self._gaps), set[Candidates]()
        labels = ", ".join(sorted({*_SOURCE_LABELS, *filter(_LABEL_NAME.fullmatch, alert.labels)}))
        scope = [] if self._is_cluster_level else [queries.equals("namespace", self._namespace)]
        for selector in list_selectors(alert):
            matchers = ",".join([*format_matchers(selector), *scope])
            query = Query("alert_sources", f"count by ({labels}) ({{{matchers}}})")
            result = await budget.run("the alert's series", partial(metrics.query, query, budget.started))
            matching = [series for series in result or () if matches_alert(series, alert)]
            if result is None or len(matching) > _MAX_SOURCE_SERIES:
                return set()
            named |= {get_candidates(series.labels) for series in matching}
        return named

    async def _describe_contributors(self, metrics: Metrics, alert: Alert) -> str:
        """Break down the expression's first metric by the labels that the alert aggregates away."""
        selector = next(iter(list_selectors(alert)), None)
        if selector is None or not (metric := selector.metric) or metric.endswith("_bucket"):
            return ""
        promql = f"{{{','.join([*format_matchers(selector), queries.equals('namespace', self._namespace)])}}}"
        if metric.endswith(COUNTER_SUFFIXES):
            promql, metric = f"rate({promql}[5m])", f"the rate of {metric}"
        budget = RequestBudget(self._clock, _LIMITS, self._gaps)
        request = partial(metrics.query, Query("alert_contributors", promql), budget.started)
        result = await budget.run("the alert's series", request) or ()
        return describe_contributors(metric, [series for series in result if matches_alert(series, alert)])

    async def _cite_series(self, metrics: Metrics, alert: Alert) -> list[Citation]:
        """Cite the last 30 minutes of up to three of the alert's series.

        An Incident in the operator's namespace falls back to series without a namespace label.
        """
        budget = RequestBudget(self._clock, _LIMITS, self._gaps)
        now = budget.started
        for namespace in (self._namespace, "") if self._is_cluster_level else (self._namespace,):
            if (query := build_series_query(alert, namespace)) is None:
                break
            request = partial(metrics.query_range, query, now - _LOOKBACK, now, _STEP_SECONDS)
            result = await budget.run("the alert's series", request) or ()
            if matching := [series for series in result if series.points and matches_alert(series, alert)]:
                return [citing.cite_metric(query, describe_trend(series)) for series in matching[:_MAX_LISTED]]
        return []


def find_named_owner(evidence: Evidence, named: Candidates) -> TargetRef | None:
    """Return the top controller of the first candidate that exists in the evidence's namespace."""
    for ref in (*named.refs, *named.guesses):
        kind = kinds.find_kind(ref.api_version, ref.kind)
        if kind and ref.namespace == evidence.namespace and (obj := evidence.find(kind, ref.namespace, ref.name)):
            return build_target_ref(list_owner_chain(obj, evidence.objects)[-1])
    return None
