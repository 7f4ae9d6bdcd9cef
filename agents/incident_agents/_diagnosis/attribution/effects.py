"""Judge from an edit's content whether it can do harm, whenever it was made."""

import re
from collections.abc import Iterator
from datetime import timedelta

from incident_agents._diagnosis.attribution.jobs import is_running
from incident_agents._diagnosis.case import Case
from incident_commander._core.ports import Object
from incident_commander._core.tables.attribution.facts import Content
from incident_commander._facts.changes.differences import Difference, diff_values
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.backends import iter_route_backends, list_backend_names
from incident_commander._facts.kube.mounts import list_uses, pod_spec
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.snapshot.evidence import reference
from incident_commander.api import kinds

_DESCRIPTIVE = re.compile(r"metadata\.(?!annotations\.[^/]+/)|spec\.clusterIP")
"""Controllers read only annotations with a prefix."""
_HOOK_ANNOTATIONS = frozenset({"helm.sh/hook", "argocd.argoproj.io/hook"})
_MAX_HOOK_DELAY = timedelta(minutes=10)
"""A hook can wait for its release's rollout, which has this deadline by default."""
_CAPACITY = re.compile(r"[rR]eplicas$|\.(?:limits|hard|max)\.|Seconds$|failureThreshold$")
_OPTIONAL = re.compile(r"\.env(?:\[[^\]]+\])?$|^data\.\S+$")


def list_differences(edit: ObjectEdit) -> list[Difference]:
    """Return the changed fields, or nothing if they are unknown."""
    if edit.revision is not None and edit.previous_revision is not None:
        return list(diff_values(edit.previous_revision.template, edit.revision.template, "spec.template"))
    return edit.recorded.differences if edit.recorded is not None else []


def classify_content(case: Case, change: Change) -> Content:
    """Return the kind of difference that the change made."""
    edit = change.main_edit
    if change.kind is ChangeKind.JOB:
        return Content.RUNNING_JOB if is_running(case, edit) else Content.JOB
    if change.kind is ChangeKind.RESTART:
        return Content.RESTART
    if edit.verb == "created":
        return Content.CREATION
    # A custom resource's fields have no known meaning, so only what its controller wrote shows that it did much.
    has_no_effect = change.kind is ChangeKind.RESOURCE and len(change.edits) == 1
    return Content.STOP if is_stop(edit) else Content.ADDITION if is_minor(change) or has_no_effect else Content.EDIT


def is_stop(edit: ObjectEdit) -> bool:
    """Return True if the edit scaled a workload to zero, suspended a CronJob or deleted either."""
    stops = {("spec.replicas", "0"), ("spec.suspend", "True")}
    is_stopped = edit.verb == "deleted" or any((d.path, str(d.after)) in stops for d in list_differences(edit))
    return is_stopped and edit.kind in (ChangeKind.WORKLOAD, ChangeKind.SCALING)


def is_new_client(case: Case, edit: ObjectEdit) -> bool:
    """Return True for a new Job or workload. One whose ready pods join others behind a Service is a backend."""
    if edit.verb != "created" or edit.kind not in (ChangeKind.WORKLOAD, ChangeKind.JOB):
        return False
    workload = case.by_ref.get(str(edit.object))
    return len(edit.workloads) < 2 or workload is None or not workload.ready


def is_minor(change: Change) -> bool:
    """Return True if the change only adds settings, metadata or capacity. It is then the less likely of two."""
    edits = (list_differences(edit) for edit in change.edits if edit.kind is not ChangeKind.RESTART)
    return all(differences and all(map(is_addition, differences)) for differences in edits)


def is_addition(difference: Difference) -> bool:
    """Return True for a new setting, metadata or more capacity."""
    if "template.metadata." in difference.path or _DESCRIPTIVE.match(difference.path):
        return True
    if difference.before is None:
        return bool(_OPTIONAL.search(difference.path)) and "KeyRef" not in repr(difference.after)
    return _is_more_capacity(difference)


def adds_capacity(change: Change) -> bool:
    """Return True if the change only raises replicas, limits or timeouts."""
    return all(
        differences and all(map(_is_more_capacity, differences)) for differences in map(list_differences, change.edits)
    )


def _is_more_capacity(difference: Difference) -> bool:
    before, after = (fields.quantity(difference._asdict(), side) for side in ("before", "after"))
    return bool(_CAPACITY.search(difference.path)) and before is not None and after is not None and after > before


def lowers_limit(edit: ObjectEdit, resource: str) -> bool:
    """Return True if the edit lowers a container's limit of ``cpu`` or ``memory``."""
    limits = (d for d in list_differences(edit) if d.path.endswith(f".resources.limits.{resource}"))
    return any(d.after is not None and not is_addition(d) for d in limits)


def is_inert(case: Case, edit: ObjectEdit) -> bool:
    """Return True if the edit cannot have made an existing workload fail."""
    if edit.verb == "created":
        return _is_unused_addition(case, edit)
    if edit.verb == "deleted":
        is_restriction = edit.kind in (ChangeKind.QUOTA, ChangeKind.ADMISSION, ChangeKind.AUTOSCALER)
        return is_restriction or (edit.kind is ChangeKind.SERVICE and _is_spare_service(case, edit))
    entry = edit.recorded
    if entry is None or entry.unavailable or (entry.version.redacted and entry.version.changed_redactions != ()):
        return False
    if edit.kind is ChangeKind.QUOTA:
        return is_minor(Change((edit,)))
    if edit.kind in (ChangeKind.SERVICE, ChangeKind.ROUTE):
        return all(_DESCRIPTIVE.match(difference.path) for difference in entry.differences)
    return edit.verb == "re-created" and all(d.path.startswith("metadata") for d in entry.differences)


def _is_unused_addition(case: Case, edit: ObjectEdit) -> bool:
    created = case.object_of(edit.object)
    match edit.kind:
        case ChangeKind.ACCESS | ChangeKind.SECRET:
            return True
        case ChangeKind.SERVICE:
            return not edit.callers
        case ChangeKind.CONFIG:  # A pod that requires it has no working state without it.
            readers = (case.by_ref[ref].object for ref in edit.workloads & case.by_ref.keys())
            uses = (use for reader in readers for use in list_uses(pod_spec(reader)) if use.needed)
            return any((use.kind, use.name) == (kinds.CONFIG_MAP, edit.object.name) for use in uses)
        case ChangeKind.JOB:  # A hook is a part of its release, which is the suspect.
            is_hook = not _HOOK_ANNOTATIONS.isdisjoint(fields.strings(created, "metadata", "annotations"))
            return is_hook and (not is_running(case, edit) or _has_release_since(case, edit))
        case ChangeKind.AUTOSCALER:
            messages = (fields.text(event, "message") for event in case.events(str(edit.object), "SuccessfulRescale"))
            return not any("below target" in text or "above Spec.MaxReplicas" in text for text in messages)
        case ChangeKind.ROUTE if created is not None:
            others = (route for route in iter_routes(case) if reference(route) != str(edit.object))
            hosts = _list_hosts(created)
            is_specific = all(host and "*" not in host for host in hosts)
            return is_specific and all(hosts.isdisjoint(_list_hosts(route)) for route in others)
    return False


def _has_release_since(case: Case, hook: ObjectEdit) -> bool:
    """Return False while a hook holds its release back, as a migration before an upgrade does."""
    updated = (w for w in case.workloads if w.namespace == hook.object.namespace and w.earlier)
    return any((w.revisions[0].since or hook.at) >= hook.at - _MAX_HOOK_DELAY for w in updated)


def _is_spare_service(case: Case, edit: ObjectEdit) -> bool:
    """Return True if no setting or route names a deleted Service, and its pods have another."""
    if edit.callers or any(edit.object.name in list_backend_names(route) for route in iter_routes(case)):
        return False
    backends = (case.by_ref.get(ref) for ref in edit.workloads)  # A deleted workload has no other Service.
    return all(w and any(selects_template(s, w.object) for s in case.services(w.namespace)) for w in backends)


def iter_routes(case: Case) -> Iterator[Object]:
    """Yield the Ingresses and HTTPRoutes."""
    return (route for kind in (kinds.INGRESS, kinds.HTTP_ROUTE) for route in case.evidence.list_objects(kind))


def _list_hosts(route: Object) -> set[str]:
    return {host for backend in iter_route_backends(route) for host, _, _ in backend.matches}
