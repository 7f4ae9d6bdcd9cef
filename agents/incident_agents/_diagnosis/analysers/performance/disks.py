"""An application logs slow disk I/O; node or pod disk metrics can confirm it."""

from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.redaction.structured import get_message
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="disk latency",
    causes={Cause.DISK_SATURATED},
    needs=Needs(logs=True),
)

_SLOW_DISK = get_phrases("DiskSlow")
_MIN_RISE_FACTOR = 1.5


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload that is still logging slow disk I/O."""
    for workload in case.workloads:
        if not (matches := find_recent_matches(case, workload, _SLOW_DISK)):
            continue
        subjects = {workload.ref, *(f"Node/{fields.text(p, 'spec', 'nodeName')}" for p in workload.active_pods)}
        disk_metrics = (m for m in list_metric_changes(case) if m.measure in (Measure.DISK, Measure.DISK_TRAFFIC))
        busy = [m for m in disk_metrics if m.subject in subjects and (m.rise_factor >= _MIN_RISE_FACTOR or m.alerted)]
        nodes = sorted(subjects - {workload.ref})
        yield build_workload_finding(
            Cause.DISK_SATURATED,
            workload,
            confidence=estimate(Basis.OBSERVED) if busy else estimate(Basis.INTERPRETED, gaps=1),
            summary=f"{workload.ref} reports slow disk I/O: {get_message(matches[-1][1], 300)}",
            evidence=[*(citing.cite_log(log, line) for log, line in matches[:3]), *(m.citation for m in busy[:2])],
            facts={"node": nodes[0].removeprefix("Node/")} if len(nodes) == 1 else {},
        )
