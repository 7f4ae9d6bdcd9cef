"""A model of the chart's RBAC rules and admission policies.

The chart is authoritative. Functional tests check that a real API server behaves the same way.
"""

from collections.abc import Mapping
from typing import Any

from incident_commander import errors
from incident_commander._core.ports import Object
from incident_commander._reporting.history import records
from incident_commander.api.names import (
    GROUP,
    LABEL_ARCHIVED,
    LABEL_RESTORED,
    OPERATOR_NAMESPACE,
    statement_annotation,
    vote_annotation,
)
from incident_rehearsal._simulator.faults import Call
from incident_rehearsal._simulator.objects import annotations_of, dig

_ACCOUNT_PREFIX = f"system:serviceaccount:{OPERATOR_NAMESPACE}:"
_INCIDENTS = f"incidents.{GROUP}"
_FIX_PROPOSALS = f"fixproposals.{GROUP}"
_AGENTS = f"agents.{GROUP}"
_POLICIES = tuple(
    f"{name}.{GROUP}" for name in ("remediationpolicies", "notificationpolicies", "diagnosisrules", "runbooks")
)
_EVENTS = "events"
_COORDINATOR_STATE = ("incident-commander-model-costs", *records.NAMES)
_LEASES = "leases.coordination.k8s.io"

_PATCHABLE = frozenset(
    {
        "deployments.apps",
        "replicasets.apps",
        "statefulsets.apps",
        "daemonsets.apps",
        "rollouts.argoproj.io",
        "cronjobs.batch",
        "jobs.batch",
        "horizontalpodautoscalers.autoscaling",
        "pods",
        "nodes",
        "persistentvolumeclaims",
        "configmaps",
        "services",
        "ingresses.networking.k8s.io",
        "httproutes.gateway.networking.k8s.io",
    }
)
_RECONCILERS = (
    "applications.argoproj.io",
    "gitrepositories.source.toolkit.fluxcd.io",
    "helmreleases.helm.toolkit.fluxcd.io",
    "kustomizations.kustomize.toolkit.fluxcd.io",
)
_REVERTIBLE = (
    "configmaps",
    "horizontalpodautoscalers",
    "httproutes",
    "ingresses",
    "limitranges",
    "networkpolicies",
    "resourcequotas",
    "services",
)
_CREATABLE = frozenset({"jobs.batch", "networkpolicies.networking.k8s.io"})
"""Resources that actions may create and delete."""


def service_account(name: str) -> str:
    """Return the user name of a ServiceAccount in the operator's namespace."""
    return f"{_ACCOUNT_PREFIX}{name}"


def agent_account(agent: str) -> str:
    """Return the user name of an agent's ServiceAccount."""
    return service_account(f"agent-{agent}")


def authorize(call: Call, *, is_listed: bool = False, reverts_objects: bool = False) -> None:
    """Raise ``Forbidden`` if RBAC does not permit the request. ``is_listed``: SetField may write its resource."""
    if not call.user.startswith(_ACCOUNT_PREFIX):
        return
    component = call.user.removeprefix(_ACCOUNT_PREFIX)
    if call.verb == "logs":
        allowed = component in ("agent-diagnosis", "agent-resolution", "agent-verification", "executor", "investigator")
    elif (is_listed and (call.verb, call.subresource) == ("patch", None)) or (reverts_objects and _is_revert(call)):
        allowed = component == "executor" or (component == "agent-verification" and call.dry_run)
    else:
        allowed = call.resource != "secrets" if call.verb in ("get", "list") else _may_write(component, call)
    if not allowed:
        sub = f"/{call.subresource}" if call.subresource else ""
        raise errors.Forbidden(
            f'{call.resource} "{call.name}" is forbidden: User "{call.user}" cannot {call.verb} resource '
            f'"{call.resource.split(".")[0]}{sub}" in the namespace "{call.namespace}"'
        )


def _is_revert(call: Call) -> bool:
    """Return True for the writes that ``executor.revertObjects`` permits."""
    is_write = call.verb in ("create", "delete", "patch") and call.subresource is None
    return is_write and call.namespace != OPERATOR_NAMESPACE and call.resource.partition(".")[0] in _REVERTIBLE


def _may_write(component: str, call: Call) -> bool:
    """Return True if the chart permits the component's ServiceAccount to make the write.

    Only the executor changes workloads. The verification agent may make the same requests as dry runs.
    """
    request = (call.verb, call.resource, call.subresource)
    if component == "investigator":
        return request == ("create", _FIX_PROPOSALS, None)
    if call.resource == _LEASES:
        return call.namespace == OPERATOR_NAMESPACE
    if request in (("patch", _FIX_PROPOSALS, "status"), ("delete", _FIX_PROPOSALS, None)):
        return component in ("coordinator", "agent-verification")
    if component.startswith("agent-"):
        if component == "agent-verification" and _changes_workloads(call):
            return call.dry_run
        return request == ("patch", _INCIDENTS, None)
    if request == ("create", _EVENTS, None):
        return True
    if component == "gateway":
        return request in (("create", _INCIDENTS, None), ("patch", _INCIDENTS, None))
    if component == "coordinator":
        if (call.resource, call.namespace) == ("configmaps", OPERATOR_NAMESPACE) and call.name in _COORDINATOR_STATE:
            return call.verb in ("create", "patch")
        return request in (("create", _INCIDENTS, None), ("patch", _INCIDENTS, None)) or (
            call.verb == "patch" and call.subresource == "status" and call.resource in (_INCIDENTS, _AGENTS, *_POLICIES)
        )
    if component == "executor":
        return _executor_may_write(call)
    return False


_DECISIONS = {
    "approval": "approver",
    "undo": "requester",
    "claim": "by",
    "snooze": "by",
    "closure": "by",
    "feedback": "by",
}
"""The spec fields for user decisions, each with the subfield that names the user."""


def _executor_may_write(call: Call) -> bool:
    """Return True for writes to Incident status, the operator's ConfigMaps and the objects that fixes change."""
    request = (call.verb, call.resource, call.subresource)
    if request == ("patch", _INCIDENTS, "status") or (call.verb == "patch" and call.resource in _RECONCILERS):
        return True
    if call.resource == "configmaps" and call.namespace == OPERATOR_NAMESPACE:
        return call.verb in ("create", "patch")
    return _changes_workloads(call)


def _changes_workloads(call: Call) -> bool:
    """Return True for the writes that catalogue actions need."""
    if call.verb == "patch":
        return call.resource in _PATCHABLE and call.subresource in (
            None,
            "status" if call.resource == "rollouts.argoproj.io" else "resize",
        )
    if call.resource in _CREATABLE:
        return call.verb in ("create", "delete") and call.subresource is None
    return (call.verb, call.resource, call.subresource) in (("delete", "pods", None), ("create", "pods", "eviction"))


def admit(call: Call, new: Object, old: Object | None) -> None:
    """Apply the admission policies for Incidents. Raises ``Invalid`` (422), like a ValidatingAdmissionPolicy."""
    if call.resource != _INCIDENTS:
        return
    refusal = _find_violation(call, new, old or {})
    if refusal:
        raise errors.Invalid(f'incidents.{GROUP} "{call.name}" is forbidden: {refusal}')


def _find_violation(call: Call, new: Object, old: Object) -> str:
    """Return why admission denies a write to an Incident, or an empty string.

    Each component may write only its own fields, so that a compromised one cannot act as another or as a user.
    """
    if not call.user.startswith(_ACCOUNT_PREFIX):
        return _check_user_write(call, new, old)
    component = call.user.removeprefix(_ACCOUNT_PREFIX)
    if call.subresource == "status":
        execution_changed = dig(new, "status", "execution") != dig(old, "status", "execution")
        rest_changed = _without_execution(new) != _without_execution(old)
        if component == "coordinator" and execution_changed:
            return "status.execution is written by the executor only"
        if component == "executor" and rest_changed:
            return "the executor writes status.execution only"
        return ""
    if component.startswith("agent-"):
        return _check_agent_write(component.removeprefix("agent-"), new, old)
    if component == "coordinator" and old and _without_archived_label(new) != _without_archived_label(old):
        return f"the coordinator may only change the status and the label {LABEL_ARCHIVED} of an Incident"
    if component == "gateway":
        if any(dig(new, "spec", field) != dig(old, "spec", field) for field in (*_DECISIONS, "notes")):
            return "decisions and notes are written by users only"
        if any(
            key.startswith(f"{GROUP}/") and key.endswith(("-statement", "-vote"))
            for key in _find_changed_annotations(new, old)
        ):
            return "statements are written by agents only"
    return ""


def _without_archived_label(incident: Object) -> list[object]:
    labels = {key: value for key, value in (dig(incident, "metadata", "labels") or {}).items() if key != LABEL_ARCHIVED}
    metadata = (dig(incident, "metadata", field) for field in ("annotations", "finalizers", "ownerReferences"))
    return [incident.get("spec"), labels, *metadata]


def _check_agent_write(agent: str, new: Object, old: Object) -> str:
    """Return a denial if an agent changes the spec, labels, finalizers or others' annotations, else an empty string."""
    if new.get("spec") != old.get("spec"):
        return "an agent may not change the spec of an Incident"
    if any(dig(new, "metadata", field) != dig(old, "metadata", field) for field in ("labels", "finalizers")):
        return "an agent may change its own two annotations only"
    foreign = _find_changed_annotations(new, old) - {statement_annotation(agent), vote_annotation(agent)}
    if foreign:
        return f"agent {agent} may not write the annotations {', '.join(sorted(foreign))}"
    return ""


def _check_user_write(call: Call, new: Object, old: Object) -> str:
    """Return a denial if a user decides in another's name or removes another's claim, else an empty string."""
    if call.verb == "create" and dig(new, "metadata", "labels", LABEL_RESTORED):
        return ""  # Simulated users have all permissions, including ``restore``.
    for field, author in _DECISIONS.items():
        value, before = dig(new, "spec", field), dig(old, "spec", field)
        if value is not None and value != before and value.get(author) != call.user:
            return f"spec.{field}.{author} must be {call.user}, the requesting user"
    notes = [[note for note in dig(obj, "spec", "notes") or () if note.get("by") != call.user] for obj in (new, old)]
    if notes[0] != notes[1]:
        return f"in spec.notes, {call.user} may not add, change or remove another user's note"
    claim = dig(old, "spec", "claim")
    if claim is not None and dig(new, "spec", "claim") is None and claim.get("by") != call.user:
        return f"the Incident is claimed by {claim.get('by')}, not {call.user}"
    return ""


def _find_changed_annotations(new: Object, old: Object) -> set[str]:
    after = annotations_of(new)
    before: Mapping[str, Any] = annotations_of(old) if old else {}
    return {key for key in after.keys() | before.keys() if after.get(key) != before.get(key)}


def _without_execution(obj: Object) -> dict[str, Any]:
    return {key: value for key, value in (obj.get("status") or {}).items() if key != "execution"}
