"""Find a caller that may depend on the change that a step takes back. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta

from incident_commander.actions.edits import MAX_EDIT_AGE
from incident_commander.api import kinds
from incident_commander.api.blast_radius import Dependency
from incident_commander.evidence._workloads.ownership import selects_template
from incident_commander.evidence._workloads.revisions_order import find_user_template_edit
from incident_commander.evidence.dependants import Dependant, find_clients
from incident_commander.evidence.evidence import reference
from incident_commander.evidence.kube import fields
from incident_commander.evidence.kube.revisions import list_skipped_revisions, merge_restart_revisions
from incident_commander.planning._approval.writes import Write, find_source

_SAME_APPLY = timedelta(seconds=10)
"""One apply writes its objects in any order."""


def explain_newer_caller(write: Write) -> str | None:
    """Name a caller that was released since the change, unless the plan rolls that caller back too."""
    if write.source is None or write.before is None or not _may_remove_behaviour(write):
        return None
    restored = {str(s.target) for s in write.plan.steps if find_source(s) and s.changes_pod_template}
    for caller in _list_callers(write):
        name, released_at = reference(caller.workload), _date_release(caller)
        if released_at is None or name in (*restored, str(write.step.target)):
            continue
        changed_at = min(state.since or write.now - MAX_EDIT_AGE for state in write.states[1:] or write.states)
        if released_at >= changed_at - _SAME_APPLY:
            return describe_newer_caller(name)
    return None


def describe_newer_caller(name: str) -> str:
    """Explain why the named caller makes a revert need approval."""
    return f"the caller {name} was released since the change, and may not work without it"


def _may_remove_behaviour(write: Write) -> bool:
    """Return False if the change concerns only capacity, or has never served a request."""
    step, history = write.step, write.situation.revision_history
    is_scaling = all(operation.path == "/spec/replicas" for operation in step.operations)
    if is_scaling or write.plan.reverts_invalid_edit:
        return False
    is_last_release = write.revision is not None and not list_skipped_revisions(history.revisions, write.revision)
    return not (is_last_release and history.is_unused_at(write.plan.issued_at))


def _list_callers(write: Write) -> Sequence[Dependant]:
    """Return the callers of the target, and of the workloads that read it or that it routes to."""
    related, dependants = write.situation.related, write.impact.dependants
    serving = [d.workload for d in dependants if d.dependency in (Dependency.READER, Dependency.BACKEND)]
    services = [s for s in related.get(kinds.SERVICE.resource, ()) if any(selects_template(s, w) for w in serving)]
    direct = (d for d in dependants if d.dependency in (Dependency.CALLER, Dependency.CLIENT))
    return [*direct, *find_clients(services, related, Dependency.CALLER)]


def _date_release(caller: Dependant) -> datetime | None:
    """Return when a long-running workload got its pod template. Neither a restart nor a rollback is a release."""
    if releases := merge_restart_revisions(caller.revisions):
        return fields.created(releases[0].source) if releases[0].reactivated else releases[0].since
    if fields.text(caller.workload, "kind") in ("Pod", "Job", "CronJob"):
        return None
    return find_user_template_edit(caller.workload) or fields.created(caller.workload)
