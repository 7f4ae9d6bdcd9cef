"""Find a caller or producer that may depend on the change that a step takes back. Pure."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.authors import SAME_APPLY
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.kube.revisions import list_skipped_revisions, merge_restart_revisions
from incident_commander._facts.kube.revisions_order import find_user_template_edit
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.dependants import Dependant, find_clients
from incident_commander._fixes.actions.edits import MAX_EDIT_AGE
from incident_commander._fixes.planning.approval.writes import Write, find_source
from incident_commander.api import kinds
from incident_commander.api.blast_radius import Dependency


def explain_newer_caller(write: Write) -> str | None:
    """Name a caller or producer that was released since the change, unless the plan rolls it back too."""
    callers = (*_list_callers(write), *write.situation.remote_callers) if _may_remove_behaviour(write) else ()
    if caller := _find_newer(write, callers):
        is_local = fields.namespace(caller) == write.step.target.namespace
        return describe_newer_caller(reference(caller) if is_local else "in another namespace")
    if producer := _find_newer(write, write.situation.producers if _may_replace_consumer(write) else ()):
        return f"the producer {reference(producer)} was released since the change, and its messages may need it"
    return None


def _may_replace_consumer(write: Write) -> bool:
    """Return True if the step changes the code that consumes. Unlike requests, messages wait while no pod is ready."""
    if not write.situation.producers or write.source is None or not write.step.changes_pod_template:
        return False
    history = write.situation.revision_history
    return _may_remove_behaviour(write) or len(history.release_pods) == len(history.pods)


def _find_newer(write: Write, dependants: Sequence[Dependant]) -> Object | None:
    restored = {str(s.target) for s in write.plan.steps if find_source(s) and s.changes_pod_template}
    for caller in dependants:
        name, released_at = reference(caller.workload), _date_release(caller)
        if released_at is None or name in (*restored, str(write.step.target)):
            continue
        changed_at = min(state.since or write.now - MAX_EDIT_AGE for state in write.states[1:] or write.states)
        if released_at >= changed_at - SAME_APPLY:
            return caller.workload
    return None


def list_reverted_services(write: Write) -> set[tuple[str, str]]:
    """Return the namespace and name of each Service whose callers may depend on what the step takes back."""
    if not _may_remove_behaviour(write):
        return set()
    target = write.situation.target
    services = [target] if write.step.target.kind == kinds.SERVICE.kind else _list_services(write, target)
    return {(fields.namespace(service), fields.name(service)) for service in services}


def describe_newer_caller(name: str) -> str:
    """Explain why the named caller makes a revert need approval."""
    return f"the caller {name} was released since the change, and may not work without it"


def _may_remove_behaviour(write: Write) -> bool:
    """Return True for a revert, unless the change concerns only capacity or has never served a request."""
    if write.source is None or write.before is None:
        return False
    step, history = write.step, write.situation.revision_history
    is_scaling = all(operation.path == "/spec/replicas" for operation in step.operations)
    if is_scaling or write.plan.reverts_invalid_edit:
        return False
    is_last_release = write.revision is not None and not list_skipped_revisions(history.revisions, write.revision)
    return not (is_last_release and history.is_unused_at(write.plan.issued_at))


def _list_callers(write: Write) -> Sequence[Dependant]:
    """Return the callers of the target, and of the workloads that read it or that it routes to."""
    direct = (d for d in write.impact.dependants if d.dependency in (Dependency.CALLER, Dependency.CLIENT))
    behind = {reference(workload) for workload in _list_workloads_behind(write)}
    return [*direct, *find_clients(_list_services(write), write.situation.related, Dependency.CALLER, workloads=behind)]


def _list_workloads_behind(write: Write) -> list[Object]:
    """Return the workloads that read the target, or that it routes to."""
    return [d.workload for d in write.impact.dependants if d.dependency in (Dependency.READER, Dependency.BACKEND)]


def _list_services(write: Write, *workloads: Object) -> list[Object]:
    """Return the Services of the given workloads, and of those that read the target or that it routes to."""
    serving = [*workloads, *_list_workloads_behind(write)]
    services = write.situation.related.get(kinds.SERVICE.resource, ())
    return [service for service in services if any(selects_template(service, workload) for workload in serving)]


def _date_release(caller: Dependant) -> datetime | None:
    """Return when a long-running workload got its pod template. Neither a restart nor a rollback is a release."""
    if releases := merge_restart_revisions(caller.revisions):
        return fields.created(releases[0].source) if releases[0].reactivated else releases[0].since
    if fields.text(caller.workload, "kind") in ("Pod", "Job", "CronJob"):
        return None
    return find_user_template_edit(caller.workload) or fields.created(caller.workload)
