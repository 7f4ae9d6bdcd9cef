"""Recently deployed workloads that overload the API server with cluster-wide list requests from every pod.

https://kubernetes.io/docs/concepts/cluster-administration/flow-control/
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

_OVERLOAD_ALERTS = re.compile(r"KubeAPI(?:ErrorBudgetBurn|TerminatedRequests|\w*Latency\w*|Down)|KubeClientErrors")
_THROTTLED = "too many requests and has asked us to try again later"
_LISTS = re.compile(
    r"\bfailed to (?:list|watch)\b|\blist(?:ed|ing)?\b.{0,60}(?:all[- ]namespaces|done|took|interval)", re.IGNORECASE
)
_MAX_ROLLOUT_AGE = timedelta(hours=3)
_MIN_PODS = 3
"""The minimum number of pods for a workload to be a suspect."""


def detect_heavy_readers(case: Case) -> Iterator[Finding]:
    """Yield a finding if the API server is overloaded and exactly one recently deployed workload logs list calls."""
    new = [workload for workload in case.workloads if _is_new(workload)]
    overload = _cite_overload(case) if new else None
    suspects = (
        [(w, cited) for w in new if (cited := _cite_list_call(case, w)) is not None] if overload is not None else []
    )
    if overload is None or len(suspects) != 1:
        return
    workload, cited = suspects[0]
    kubectl_target = f"{workload.kind.lower()} {workload.name} -n {workload.namespace}"
    stop = (
        f"kubectl rollout undo {kubectl_target}" if len(workload.revisions) > 1 else f"kubectl delete {kubectl_target}"
    )
    finding = build_workload_finding(
        Cause.APPLICATION_ERROR,
        workload,
        confidence=estimate(Basis.OBSERVED, "API server load", timing=True),
        summary=(
            f"{workload.ref} lists objects cluster-wide from each of its {len(workload.active_pods)} pods, and the API "
            "servers have been overloaded since its recent rollout"
        ),
        evidence=[cited, overload],
        facts={
            "remedy": (
                f"Stop the load first: {stop}; then let each pod watch only its node (fieldSelector spec.nodeName)."
            ),
            "avoid": "restarting the API servers while the workload runs: all its pods would relist concurrently",
        },
    )
    yield replace(finding, advises_rollback=len(workload.revisions) > 1)


def _cite_overload(case: Case) -> Citation | None:
    """Cite an alert about the API servers or a log line showing that they throttle clients, or return None."""
    for alert in case.alerts:
        if _OVERLOAD_ALERTS.fullmatch(alert.labels.get("alertname", "")):
            return citing.cite_alert(alert)
    throttled = (
        citing.cite_log(transcript.log, entry.line)
        for workload in case.workloads
        for transcript in case.listen_to(workload)
        for entry in transcript.iter_containing((_THROTTLED,))
    )
    return next(throttled, None)


def _is_new(workload: Workload) -> bool:
    """Return True if the workload has several pods and was recently created or rolled out."""
    age = workload.rollout_age
    created_at = fields.created(workload.object)
    new = created_at is not None and workload.now - created_at <= _MAX_ROLLOUT_AGE
    return len(workload.active_pods) >= _MIN_PODS and (new or (age is not None and age <= _MAX_ROLLOUT_AGE))


def _cite_list_call(case: Case, workload: Workload) -> Citation | None:
    for transcript in case.listen_to(workload):
        for entry in transcript.iter_containing(("list", "watch")):
            if _LISTS.search(entry.line):
                return citing.cite_log(transcript.log, entry.line)
    return None
