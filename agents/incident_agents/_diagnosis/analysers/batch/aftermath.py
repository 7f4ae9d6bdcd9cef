"""Workloads that started failing after a failed Job, which may have left its work incomplete."""

from datetime import timedelta
from typing import NamedTuple

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.failure_rate import fails_since, find_downstream_failure
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation

_MAX_ONSET_DELAY = timedelta(minutes=15)
_MANUAL_CLEANUP_REMEDY = (
    "Manually complete or revert the Job's changes in {} before rerunning it. Its log shows how far it got."
)


class Aftermath(NamedTuple):
    """A failure that followed a Job. ``description`` is appended to the Job's summary."""

    description: str
    citation: Citation
    advice: dict[str, str]
    workload: TargetRef | None = None


def find_failure_after_job(case: Case, job: Object) -> Aftermath | None:
    """Return the failure of a workload in the Job's namespace that logged no errors before the Job started.

    Advice is included only if the two are known to share a dependency.
    """
    started_at, call_graph = fields.moment(job, "status", "startTime"), build_call_graph(case)
    dependencies = call_graph.get(reference(job), frozenset())
    for workload in (
        candidate
        for candidate in case.workloads
        if candidate.kind != "Job" and candidate.namespace == fields.namespace(job)
    ):
        shared = sorted(dependencies & transitive_callees(call_graph, workload.ref))
        if (
            started_at is None
            or (dependencies and not shared)
            or not fails_since(case, workload, started_at, _MAX_ONSET_DELAY)
        ):
            continue
        if (failure := find_downstream_failure(case, workload)) is not None:
            note = f"{workload.short_ref} has been failing since the Job ran{failure.after(workload, 200)}"
            advice = {"remedy": _MANUAL_CLEANUP_REMEDY.format(case.by_ref[shared[0]].name)} if shared else {}
            return Aftermath(note, failure.citation, advice, workload.target)
    return None
