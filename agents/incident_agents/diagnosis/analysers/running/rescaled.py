"""Somebody scaled a workload right before the trouble: too few pods are left, or so many that others get no turn."""

from __future__ import annotations

from collections.abc import Iterator

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_object
from incident_agents.diagnosis.symptoms.callees import is_unchanged, suffers_since
from incident_agents.diagnosis.symptoms.log_highlights import COMPLAINT, quote
from incident_agents.diagnosis.symptoms.log_matches import said
from incident_agents.diagnosis.symptoms.planned_work import planned_work
from incident_agents.diagnosis.symptoms.presumed_callers import naming_callers, presumed_callers
from incident_agents.diagnosis.topology.calls import above, below, calls
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.evidence import citing
from incident_commander.evidence.logs.gist import gist
from incident_commander.evidence.logs.lexicon import phrases
from incident_commander.evidence.rescalings import Rescaling, rescaling
from incident_commander.ports import Object

_FEWER, _MORE = 80, 72
"""Who has more pods is often given them for a load that is the cause itself."""
_NO_CONNECTION = phrases("TooManyConnections")


def rescaled(case: Case) -> Iterator[Finding]:
    """One finding for each that no autoscaler has, where somebody suffers since for whom nothing else has changed."""
    for workload in case.workloads if case.evidence.versions else ():
        change = rescaling(case.evidence, workload.object)
        if change is None or workload.maker is not None or case.topology.autoscalers(workload.object):
            continue
        near = _in_need(case, workload, change) if change.after < change.before else _rivals(case, workload)
        hurt = [one for one in near if suffers_since(case, one, change.at) and _is_calm(case, one, workload)]
        if hurt:
            yield _finding(case, workload, change, hurt)


def _in_need(case: Case, workload: Workload, change: Rescaling) -> list[Workload]:
    """It, and its callers, but those that complain of others alone."""
    callers = [w for w in case.workloads if w.ref in above(calls(case), workload.ref)]
    naming = [w for w in callers if any(case.is_behind(workload, s) for s in _complained_of(case, w))]
    quiet = [w for w in callers if not case.complaints[w.ref]]
    unknown = presumed_callers(case, workload.namespace, change.at) or naming_callers(case, workload, change.at)
    return [workload, *naming, *quiet, *unknown]


def _complained_of(case: Case, caller: Workload) -> Iterator[Object]:
    return filter(None, (case.service_at(one.address, caller.namespace) for one in case.complaints[caller.ref]))


def _rivals(case: Case, workload: Workload) -> list[Workload]:
    """Those who call what it calls; where logs are read, only who gets no connection."""
    known = calls(case)
    rivals = [w for w in case.workloads if w is not workload and known[w.ref] & known[workload.ref]]
    return [w for w in rivals if not case.evidence.logs or said(case, w, _NO_CONNECTION)]


def _is_calm(case: Case, hurt: Workload, scaled: Workload) -> bool:
    """Neither was it changed, nor is anybody else whom it needs changed or ill."""
    needed = [case.by_ref[ref] for ref in below(calls(case), hurt.ref) - {hurt.ref, scaled.ref}]
    between = above(calls(case), scaled.ref)
    well = all(one.ref in between or (one.ready and not case.sick_of(one)) for one in needed)
    return well and all(map(is_unchanged, (hurt, *needed)))


def _finding(case: Case, workload: Workload, change: Rescaling, hurt: list[Workload]) -> Finding:
    fewer, first = change.after < change.before, hurt[0]
    shared = [] if fewer else sorted(calls(case)[workload.ref] & calls(case)[first.ref])
    how = f", which calls {case.by_ref[shared[0]].name} as it does," if shared else ""
    told = {"replicasBefore": str(change.before), "missedBy": first.short, "plannedWork": planned_work(case, workload)}
    words = [cited for pod in first.living for cited in quote(case, pod, most=1, at_least=COMPLAINT)][:1]
    return of_object(
        Cause.REPLICAS_CHANGED,
        workload.object,
        confidence=_FEWER if fewer else _MORE,
        summary=f"{workload.ref} was scaled from {change.before} to {change.after} at {change.at:%H:%M:%S} UTC, and "
        f"{'it' if first is workload else first.short}{how} fails since"
        + "".join(f": {gist(cited.value, 200)}" for cited in words),
        evidence=[citing.of_object(workload.object, "spec.replicas"), *words],
        facts=workload.facts() | {name: value for name, value in told.items() if value},
        about=[*hurt, *(pod for one in hurt for pod in case.sick_of(one)), *shared],
    )
