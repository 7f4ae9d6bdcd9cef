"""The changes that can have caused a failure, each dated by when it began to act."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import timedelta

from incident_agents._diagnosis.attribution.admission import list_mutated_pods
from incident_agents._diagnosis.attribution.effects import (
    is_inert,
    is_new_client,
    is_stop,
    iter_routes,
    list_differences,
)
from incident_agents._diagnosis.attribution.jobs import iter_unusual_runs
from incident_agents._diagnosis.attribution.operands import join_effects
from incident_agents._diagnosis.attribution.secret_edits import split_secret_rollouts
from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.changes.edits import ChangeKind, Interval, ObjectEdit
from incident_commander._facts.changes.timing import ADMISSION_KINDS
from incident_commander._facts.changes.workload_changes import Change, list_all_changes
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.backends import list_backend_names
from incident_commander._facts.kube.mounts import pod_spec
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.workloads.calls import parse_service_host
from incident_commander._facts.workloads.config_state import readiness_changed_at
from incident_commander._facts.workloads.dependents import build_stub
from incident_commander._facts.workloads.graph.implied import find_implied_calls
from incident_commander._facts.workloads.graph.inventory import Inventory
from incident_commander._fixes.planning.change_steps import MIN_BULK_WORKLOADS
from incident_commander.api import kinds

_LOOKBACK = timedelta(hours=24)
"""An edit can lie dormant until the next pod is created."""
_MAX_BULK_DURATION = timedelta(minutes=1)
_MAX_SETUP_DURATION = timedelta(minutes=10)
_MAX_START_DELAY = timedelta(seconds=90)
_MAX_MISSED_RUN_DELAY = timedelta(minutes=10)
_DORMANT_KINDS = (*ADMISSION_KINDS, ChangeKind.ACCESS)


@cached_per_case
def list_timeline(case: Case) -> list[Change]:
    """Return all changes that are recent enough to be suspected, oldest first."""
    return list_all_changes(case.evidence, _LOOKBACK)


@cached_per_case
def list_candidates(case: Case) -> list[Change]:
    """Return the changes without their inert edits, oldest first."""
    changes: list[Change] = []
    timeline = list_timeline(case)
    for change in join_effects(timeline):
        completed = (
            replace(edit, callers=edit.callers.union(_iter_implied_callers(case, edit))) for edit in change.edits
        )
        edits = [
            _date_effect(case, edit)
            for edit in completed
            if not (is_inert(case, edit) or _is_prerequisite(edit, timeline))
        ]
        # A quota, role or new client is suspected on its own evidence, even if one Helm upgrade changed more.
        parts = group_by(edits, lambda e: e if e.kind in _DORMANT_KINDS or is_new_client(case, e) else None)
        changes += (Change(tuple(part)) for whole in parts.values() for part in split_secret_rollouts(case, whole))
    return sorted((*_merge_bulk_edits(changes), *iter_unusual_runs(case)), key=lambda change: change.at)


def merge_changes(changes: Iterable[Change]) -> Change:
    """Return one change with all the edits."""
    edits = dict.fromkeys(edit for change in changes for edit in change.edits)
    return Change(tuple(sorted(edits, key=lambda edit: (edit.at, edit.kind.value, str(edit.object)))))


def is_bulk_edit(change: Change) -> bool:
    """Return True if the change applies one setting to several workloads."""
    settings = {_identify_setting(edit) for edit in change.edits}
    return len(change.objects) >= MIN_BULK_WORKLOADS and len(settings) == 1 and all(settings)


def is_undo(case: Case, change: Change) -> bool:
    """Return True if the change gave a field the value that an earlier change had replaced."""
    earlier = (edit for other in list_timeline(case) for edit in other.edits if edit.at < change.at)
    replaced = {(str(edit.object), d.path, repr(d.before)) for edit in earlier for d in list_differences(edit)}
    restored = {(str(edit.object), d.path, repr(d.after)) for edit in change.edits for d in list_differences(edit)}
    return bool(replaced & restored) or any(edit.revision and edit.revision.reactivated for edit in change.edits)


def _is_prerequisite(edit: ObjectEdit, timeline: Sequence[Change]) -> bool:
    """Return True for a new Service or ConfigMap whose users were changed too. That change is the suspect."""
    if edit.verb != "created" or edit.kind not in (ChangeKind.SERVICE, ChangeKind.CONFIG):
        return False
    others = (other for change in timeline for other in change.edits if other.verb not in ("created", "restarted"))
    users = edit.workloads | edit.callers
    # Pods that were rolled out before an optional ConfigMap existed ran without it.
    since = edit.at - (_MAX_BULK_DURATION if edit.kind is ChangeKind.CONFIG else _MAX_SETUP_DURATION)
    return any(other.at >= since and other.workloads & users for other in others)


def _merge_bulk_edits(changes: Sequence[Change]) -> Iterator[Change]:
    for same in group_by(changes, lambda change: _identify_setting(change.main_edit)).values():
        runs: list[list[Change]] = []
        for change in same:
            if not runs or change.at - runs[-1][-1].at > _MAX_BULK_DURATION:
                runs.append([])
            runs[-1].append(change)
        for run in runs:
            yield from [merged] if is_bulk_edit(merged := merge_changes(run)) else run


def _identify_setting(edit: ObjectEdit) -> tuple[str, ...]:
    """Return the values that a release sets, whatever its containers are called. Empty for a new image."""
    differences = [d for d in list_differences(edit) if ".labels." not in d.path]
    if edit.kind is not ChangeKind.RELEASE or not differences or any(d.key == "image" for d in differences):
        return ()
    values = (value for d in differences for value in (d.after if isinstance(d.after, list) else [d.after or d.key]))
    return (edit.object.namespace or "", edit.author, *sorted(set(map(str, values))))


def _iter_implied_callers(case: Case, edit: ObjectEdit) -> Iterator[str]:
    """Yield the callers that have no address in their settings. The edit may have cut them out of the call graph."""
    local = [workload for workload in case.workloads if workload.namespace == edit.object.namespace]
    last = edit.recorded.before if edit.recorded is not None else None
    for workload in local if (edit.kind, edit.verb) == (ChangeKind.SERVICE, "deleted") else ():
        logged = (parse_service_host(e.address.host, workload.namespace) for e in case.connection_errors[workload.ref])
        yield from [workload.ref] if (workload.namespace, edit.object.name) in logged else ()
    if edit.kind is ChangeKind.ROUTE:
        yield from (workload.ref for workload in local if _serves_routes(workload))
    elif last and (edit.kind is ChangeKind.SERVICE or (edit.kind, edit.verb) == (ChangeKind.WORKLOAD, "deleted")):
        stub = build_stub(last)
        selecting = (service for service in case.services(last.namespace or "") if selects_template(service, stub))
        services = (stub,) if edit.kind is ChangeKind.SERVICE else tuple(selecting)
        implied = find_implied_calls(Inventory(case.topology, services), case.evidence.symptoms)
        yield from (call.origin for call in implied if call.origin not in edit.workloads)
        if any(list_backend_names(route).intersection(map(fields.name, services)) for route in iter_routes(case)):
            yield from (workload.ref for workload in local if _serves_routes(workload))


def _serves_routes(workload: Workload) -> bool:
    """Return True if the workload's image or arguments suggest an ingress controller."""
    arguments = fields.get_strings(pod_spec(workload.object), "containers", 0, "args")
    return any("ingress" in text.lower() for text in (workload.image, *arguments))


def _date_effect(case: Case, edit: ObjectEdit) -> ObjectEdit:
    """Date an edit that running pods do not notice by the first pod that it reached, or by the runs that it skips."""
    if edit.object.kind == kinds.CRON_JOB.kind and is_stop(edit):
        return replace(edit, effective=(Interval(edit.at, edit.at + _MAX_MISSED_RUN_DELAY),))
    if edit.kind is ChangeKind.WORKLOAD and is_new_client(case, edit):
        return _date_first_run(case, edit)
    if edit.kind not in _DORMANT_KINDS:
        return edit
    effective = [] if edit.kind in ADMISSION_KINDS else [Interval(edit.at, edit.at)]
    for workload in (case.by_ref[ref] for ref in edit.workloads & case.by_ref.keys()):
        reached = list_mutated_pods(workload, edit) if edit.kind in ADMISSION_KINDS else workload.active_pods
        starts = ((at, pod) for pod in reached if (at := fields.created(pod)) and at >= edit.at)
        effective += sorted(Interval(at, readiness_changed_at(pod) or at) for at, pod in starts)[:1]
    return replace(edit, effective=tuple(sorted(effective)))


def _date_first_run(case: Case, edit: ObjectEdit) -> ObjectEdit:
    """Return a workload's creation as the start of a client, which receives none of the requests."""
    client = case.by_ref.get(str(edit.object))
    started = [fields.created(p) or edit.at for p in (client.pods if client else ()) if pods.phase(p) != "Pending"]
    # A CronJob keeps only its last Jobs, so its first run is between its creation and its oldest pod.
    ends = (min(at + _MAX_START_DELAY, edit.at + _MAX_SETUP_DURATION) for at in sorted(started)[:1])
    effective = tuple(Interval(edit.at, end) for end in ends)
    return replace(edit, effective=effective, workloads=frozenset({str(edit.object)}), callers=frozenset())
