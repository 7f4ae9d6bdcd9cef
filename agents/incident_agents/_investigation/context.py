"""Derive from the engine's case what an answer is compared with."""

from collections.abc import Collection
from datetime import datetime

from incident_agents._diagnosis.report.next_step import next_step
from incident_agents._diagnosis.report.to_change import to_change
from incident_agents._diagnosis.verdict import Verdict
from incident_agents._investigation.assessment import Context, list_with_owners
from incident_agents._investigation.backends import list_backends
from incident_agents._investigation.error_fits import index_fits
from incident_agents._investigation.scope import Scope
from incident_agents._investigation.tools.analysis import find_symptoms
from incident_commander._facts.kube import fields, mounts
from incident_commander._reporting.formatting.story import began_at
from incident_commander._reporting.history.triggered import is_triggered
from incident_commander.api.certainty import read_certainty
from incident_commander.api.statement import Certainty

_SUSPECTED = (Certainty.CONFIRMED, Certainty.SUSPECTED)


def build_context(scope: Scope, refs: Collection[str]) -> Context:
    """Return the context for assessing rows about the objects in ``refs``."""
    workloads = [workload for workload in scope.case.workloads if scope.includes(workload.ref)]
    affected = {ref for row in find_symptoms(scope) for ref in list_with_owners(row.object, refs)}
    created = (fields.created(w.object) for w in [w for w in workloads if w.ref in affected] or workloads)
    readiness = {workload.ref: scope.scrubber.scrub(workload.health.message) for workload in workloads}
    installed_at = min(filter(None, created), default=None)
    return Context(
        refs, scope.end, _list_onsets(scope), installed_at, readiness, index_fits(scope), list_backends(scope)
    )


def list_engine_objects(scope: Scope, *, exact: bool = False) -> list[str]:
    """Return the object of the engine's cause and the one that it advises changing; none if it found no cause.

    If the engine names a workload but no setting, the ConfigMaps and Secrets that it reads are part of that workload,
    unless ``exact`` is set.
    """
    workup = scope.workup
    if workup.verdict is not Verdict.CAUSE_FOUND:
        return []
    top = workup.diagnosis.hypotheses[0]
    setting = to_change(scope.case, top, next_step(top, workup.findings[0] if workup.findings else None))
    refs = [str(ref) for ref in (top.object or scope.case.evidence.target, setting.object if setting else None) if ref]
    if setting is None and not exact:
        refs += [
            f"{kind.kind}/{workload.namespace}/{name}"
            for workload in scope.case.workloads
            if workload.ref in refs and scope.includes(workload.ref)
            for kind, name in mounts.read_by(mounts.pod_spec(workload.object))
        ]
    return scope.scrubber.scrub(refs)


def list_suspects(scope: Scope) -> list[str]:
    """Return the objects that the rules suspect now or did in the Incident. A remark is not a suspicion."""
    hypotheses = [*scope.workup.diagnosis.hypotheses, *(scope.incident.status.hypotheses if scope.incident else ())]
    suspects = [h.object or scope.case.evidence.target for h in hypotheses if read_certainty(h) in _SUSPECTED]
    suspects += [hypothesis.brief.suspect for hypothesis in hypotheses if hypothesis.brief]
    refs = dict.fromkeys([*(str(suspect) for suspect in suspects if suspect), *list_engine_objects(scope, exact=True)])
    return [ref for ref in refs if "/" in ref and scope.scrubber.scrub(ref) == ref]


def _list_onsets(scope: Scope) -> list[datetime]:
    """Return when the Incident began, or else when each alert fired and each pod became unready, or else now.

    A user may report a problem long after it began, so a triggered Incident has no onset.
    """
    if scope.incident and is_triggered(scope.incident):
        return []
    if scope.incident and (began := began_at(scope.incident)):
        return [began]
    failing = (pod for workload, pod in scope.case.unhealthy_pods if scope.includes(workload.ref))
    times = [
        fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime") or fields.created(pod) for pod in failing
    ]
    times += [a.starts_at for a in scope.case.alerts if a.labels.get("namespace", scope.namespace) == scope.namespace]
    return sorted({at for at in times if at and at >= scope.start}) or [scope.end]
