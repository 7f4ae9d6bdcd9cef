"""A service mesh rule or a chaos tool is deliberately injecting faults."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.metrics.exporters import drop_corrupt_points
from incident_agents._diagnosis.metrics.subjects import get_subject_resolver
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.metrics.series import compute_rates
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="injected faults",
    causes={Cause.FAULT_INJECTED},
    needs=Needs(events=True, logs=True),
)

_ABORTED = get_phrases("FaultInjected")
_FLAGS = {"FI": "Abort", "DI": "Delay"}
"""Envoy's response flags of requests that its fault filter aborted or delayed."""
_POD = re.compile(r"\b(?P<ns>[a-z0-9][-a-z0-9]{0,62})/(?P<pod>[a-z0-9][-a-z0-9.]{0,252})")


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload. Confidence rises if two of logs, metrics and events agree."""
    all_signals = (*_detect_in_logs(case), *_detect_in_metrics(case), *_detect_in_events(case))
    for signals in group_by(all_signals, lambda signal: signal[0].ref).values():
        workload, fault, *_ = signals[0]
        rule = next((rule for *_, rule in signals if rule), "")
        source = f" by {rule}" if rule else " by a mesh rule"
        yield build_workload_finding(
            Cause.FAULT_INJECTED,
            workload,
            case.list_unhealthy_pods(workload),
            confidence=estimate(Basis.OBSERVED, *{citation.kind for _, _, citation, _ in signals}),
            summary=f"faults are deliberately injected into {workload.ref}{source} ({fault})",
            evidence=list(dict.fromkeys(c for _, _, c, _ in signals))[:4],
            facts={"fault": fault, "rule": rule},
        )


_Signal = tuple[Workload, str, Citation, str]


def _detect_in_logs(case: Case) -> Iterator[_Signal]:
    for workload in case.workloads:
        for log, line in find_recent_matches(case, workload, _ABORTED)[:3]:
            yield workload, "Abort", citing.cite_log(log, line), ""


def _detect_in_metrics(case: Case) -> Iterator[_Signal]:
    """Yield a signal for each mesh request counter with a fault injection flag that is still increasing."""
    subjects = get_subject_resolver(case)
    for name, group in case.evidence.series.items():
        for series in group:
            fault = next((_FLAGS[f] for f in series.labels.get("response_flags", "").split(",") if f in _FLAGS), "")
            workload = case.by_ref.get(subjects.resolve(series.labels)) if fault else None
            recent_rates = compute_rates(drop_corrupt_points(series).points)[-4:] if workload is not None else []
            if workload is not None and any(rate > 0 for _, rate in recent_rates):
                description = f"{max(rate for _, rate in recent_rates):.3g} requests per second"
                yield workload, fault, citing.cite_series(name, series, description), ""


def _detect_in_events(case: Case) -> Iterator[_Signal]:
    """Yield a signal for each recent event from a chaos API group whose message names a pod."""
    pods = {(fields.namespace(p), fields.name(p)): p for p in case.evidence.list_objects(kinds.POD)}
    for event in case.evidence.list_objects(kinds.EVENT):
        involved = fields.mapping(event, "involvedObject")
        if "chaos" not in fields.text(involved, "apiVersion").split("/")[0] or not case.is_fresh(event):
            continue
        match = _POD.search(fields.text(event, "message"))
        pod = pods.get((match["ns"], match["pod"])) if match is not None else None
        workload = case.workload_of(pod) if pod is not None else None
        if workload is not None:
            rule = f"{fields.text(involved, 'kind')}/{fields.text(involved, 'name')}"
            yield workload, fields.text(involved, "kind"), citing.cite_event(event), rule
