"""Find dependencies that look ready but may be the reason that their caller fails."""

from collections.abc import Iterator
from datetime import datetime
from typing import NamedTuple

from incident_agents._diagnosis.case import Case, cached_per_case
from incident_agents._diagnosis.symptoms.config_edits import ConfigEdit, find_config_edit, find_secret_edit
from incident_agents._diagnosis.symptoms.failure_rate import fails_since
from incident_agents._diagnosis.symptoms.impact import unready_since
from incident_agents._diagnosis.symptoms.last_change import MAX_ALERT_LAG, SAME_CHANGE_WINDOW
from incident_agents._diagnosis.symptoms.timeline import list_pod_edits
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callees, transitive_callers
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import Edit
from incident_commander._facts.kube.mounts import read_by
from incident_commander._facts.kube.storage import has_claims
from incident_commander.api import kinds


class Change(NamedTuple):
    """A ConfigMap edit, a Secret edit or, if neither field is set, a release."""

    at: datetime
    edit: ConfigEdit | None = None
    secret: tuple[Object, Edit] | None = None


class ChangedCallee(NamedTuple):
    """A dependency whose change preceded the failure of a direct or indirect caller, or of a reader of its data."""

    caller: Workload
    callee: Workload
    change: Change


@cached_per_case
def changed_callees(case: Case) -> Iterator[ChangedCallee]:
    """Yield the ready dependencies that changed just before an unchanged caller began to fail."""
    changes = {
        workload.ref: change for workload in case.workloads if (change := _find_last_change(case, workload)) is not None
    }
    for caller in case.workloads if changes else ():
        caller_change = changes.get(caller.ref)
        changed = transitive_callees(build_call_graph(case), caller.ref).intersection(changes)
        if (
            not changed
            and not case.list_unhealthy_pods(caller)
            and len(producers := find_data_producers(case, caller) & changes.keys()) == 1
        ):
            changed = frozenset(producers)
        for callee in _filter_healthy(case, changed):
            change = changes[callee.ref]
            if caller_change is not None and caller_change.at > change.at - SAME_CHANGE_WINDOW:
                continue
            if change.at > (case.symptom_at or case.now) or _reads_changed_secret(caller, change):
                continue
            if is_affected_since(case, caller, change.at):
                yield ChangedCallee(caller, callee, change)


def find_data_producers(case: Case, reader: Workload) -> set[str]:
    """Return the other clients of the reader's data stores, which may write to them, and their dependencies."""
    call_graph = build_call_graph(case)
    stores = {ref for ref in call_graph[reader.ref] if detect_datastore(case.by_ref[ref])}
    writers = {ref for ref, called in call_graph.items() if called & stores and ref != reader.ref}
    return (
        writers.union(*(transitive_callees(call_graph, ref) for ref in writers))
        - transitive_callers(call_graph, reader.ref)
        - {reader.ref}
    )


def is_affected_since(case: Case, caller: Workload, at: datetime) -> bool:
    """Return True if the caller began to fail shortly after ``at``.

    Errors may start just before a revision is recorded, because ``Recreate`` stops the old pods first.
    """
    if case.list_unhealthy_pods(caller):
        return (since := unready_since(case, caller)) is not None and at <= since <= at + MAX_ALERT_LAG
    return fails_since(case, caller, at - SAME_CHANGE_WINDOW, MAX_ALERT_LAG)


def _reads_changed_secret(caller: Workload, change: Change) -> bool:
    """Return True if the caller also reads the changed Secret, in which case the caller is the outdated side."""
    sources = {source for pod in caller.active_pods for source in read_by(fields.mapping(pod, "spec"))}
    return change.secret is not None and (kinds.SECRET, fields.name(change.secret[0])) in sources


@cached_per_case
def unchanged_callees(case: Case, caller: Workload) -> Iterator[Workload]:
    """Yield the stateless, unchanged and healthy dependencies of an unchanged caller that has no ready pods."""
    if not caller.ready and case.list_unhealthy_pods(caller) and is_unchanged(caller):
        for callee in _filter_healthy(case, build_call_graph(case)[caller.ref]):
            stateless = callee.kind == "Deployment" and not detect_datastore(callee) and not has_claims(callee.object)
            downstream = transitive_callees(build_call_graph(case), callee.ref) - {caller.ref}
            if stateless and is_unchanged(callee) and len(_filter_healthy(case, downstream)) == len(downstream):
                yield callee


def find_suspect_dependencies(case: Case) -> Iterator[str]:
    """Yield references of the target's dependencies that look ready but may cause its failure."""
    yield from (candidate.callee.ref for candidate in changed_callees(case) if candidate.caller.ref in case.target_refs)
    for caller in (w for w in case.workloads if w.ref in case.target_refs and not case.evidence.logs):
        yield from (callee.ref for callee in unchanged_callees(case, caller))


def _find_last_change(case: Case, workload: Workload) -> Change | None:
    """Return the workload's last configuration edit or release. A plain restart is not a change."""
    if (edit := find_config_edit(workload)) is not None:
        return Change(edit.at, edit)
    releases = (edit.revision.since for edit in list_pod_edits(case, workload) if edit.revision is not None)
    since, secret = max(filter(None, releases), default=None), find_secret_edit(workload)
    if secret is not None and (since is None or since < secret[1].at):
        return Change(secret[1].at, secret=secret)
    return Change(since) if since is not None else None


def _filter_healthy(case: Case, refs: frozenset[str]) -> list[Workload]:
    return [
        workload
        for ref in sorted(refs)
        if (workload := case.by_ref[ref]).ready and not case.list_unhealthy_pods(workload)
    ]


def is_unchanged(workload: Workload) -> bool:
    """Return True if the workload has no recent release or ConfigMap edit."""
    return not workload.recent_release and find_config_edit(workload) is None
