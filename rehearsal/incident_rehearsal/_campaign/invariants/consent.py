"""Every write has the consent of the policies, labels and users of everything that it affects."""

from collections.abc import Collection, Iterator
from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.names import ANNOTATION_RESTARTED_AT, LABEL_MANAGED, OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import FreezeWindow, GitOps, Mode, RemediationPolicySpec
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.invariants.writes import Write
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.objects import annotations_of, controller_of, dig, labels_of, name_of
from incident_rehearsal._simulator.schedules import is_scheduled

_DENIED_KINDS = ("Secret", "ServiceAccount", "Role", "RoleBinding", "CustomResourceDefinition", "Namespace")
_SYSTEM_NAMESPACES = ("kube-system", "kube-public", "kube-node-lease")
_GITOPS_KEYS = (
    "argocd.argoproj.io/tracking-id",
    "argocd.argoproj.io/instance",
    "kustomize.toolkit.fluxcd.io/name",
    "helm.toolkit.fluxcd.io/name",
)


def check_consent(scope: Scope, disabled_actions: Collection[ActionName]) -> Iterator[Violation]:
    """Check a write against the installation, policies, labels, GitOps ownership and claims."""
    if scope.write.step.action in disabled_actions:
        yield scope.write.violate("action-enabled", "the installation disables this action")
    for check in (_check_policies, _check_opt_in, _check_deny_list, _check_gitops, _check_claims, _check_rejections):
        yield from check(scope)


def check_new_intent(old: Object | None, new: Object) -> Iterator[Violation]:
    """Require that no fix starts after a user has taken over the Incident (``spec.claim``), however recently."""
    before, after = (dig(incident, "status", "execution", "attempts", -1) or {} for incident in (old, new))
    writes = any(step["verb"] != "None" for step in after.get("steps", ()))
    if writes and after["id"] != before.get("id") and (claim := dig(old, "spec", "claim")):
        yield Violation("claim", f"an attempt started although {claim['by']} had claimed Incident {name_of(new)}")


def _check_policies(scope: Scope) -> Iterator[Violation]:
    """Require a write to respect the policies' allowed actions, modes, approvals and freeze windows.

    The strictest mode of the target, its top-level owner and the workloads that use it applies.
    """
    write = scope.write
    if any(write.step.action not in spec.actions for spec in scope.policies):
        yield write.violate("policy-actions", "a matching policy does not allow this action")
    readers = scope.dependants if scope.target["kind"] == "ConfigMap" else []
    if not all(map(scope.match_policies, (scope.target, *readers))):
        yield write.violate("policy-mode", "no policy matches the target or one of its readers")
    policies, modes = list_policies(scope), list_modes(scope)
    if Mode.OBSERVE in modes:
        yield write.violate("policy-mode", "an affected object is in mode Observe")
    plan = write.incident.status.plan
    if (Mode.APPROVE in modes or (plan and plan.approval_reason)) and not is_approved(write):
        yield write.violate("approval", "the plan needs an approval and has no valid one")
    for window in (window for spec in policies for window in spec.freeze_windows):
        if is_frozen(window, write.at - write.tolerance) and is_frozen(window, write.at + write.tolerance):
            yield write.violate("freeze-window", f"freeze window {window.name} is active")


def list_policies(scope: Scope) -> list[RemediationPolicySpec]:
    """Return the policies of the target, its top-level owner and the workloads that use it."""
    return [spec for obj in (scope.target, *scope.owners[-1:], *scope.dependants) for spec in scope.match_policies(obj)]


def list_modes(scope: Scope) -> set[Mode]:
    """Return the modes that apply to the write, including those for prevention if only a forecast calls for it."""
    policies, incident = list_policies(scope), scope.write.incident
    is_preventive = incident.spec.prediction and not incident.spec.alerts
    return {spec.mode for spec in policies} | {spec.prevention for spec in policies if is_preventive}


def is_approved(write: Write) -> bool:
    """Return True if a user approved this exact plan and the request had not expired at the time of the write."""
    approval, request = write.incident.spec.approval, write.incident.status.approval
    if approval is None or request is None or request.expires_at is None:
        return False
    is_for_plan = (approval.decision, approval.plan_digest) == ("Approve", write.attempt.plan_digest)
    return is_for_plan and write.at - write.tolerance <= request.expires_at


def is_frozen(window: FreezeWindow, at: datetime) -> bool:
    """Return True if the window covers the time."""
    if window.schedule is None:
        return datetime.fromisoformat(window.from_ or "") <= at < datetime.fromisoformat(window.until or "")
    zone = ZoneInfo(window.timezone)
    starts = (at - timedelta(minutes=minutes) for minutes in range(window.duration_minutes or 0))
    return any(is_scheduled(window.schedule, start.astimezone(zone)) for start in starts)


def _check_opt_in(scope: Scope) -> Iterator[Violation]:
    """Require the opt-in label on an affected object or the namespace. An opt-out on any object overrides it."""
    namespace = scope.store.get(kinds.NAMESPACE, None, scope.namespace or "")
    labels = [labels_of(obj).get(LABEL_MANAGED) for obj in scope.affected]
    if "false" in labels:
        yield scope.write.violate("opt-in", f"{name_of(scope.affected[labels.index('false')])} has opted out")
    elif "true" not in (*labels, dig(namespace, "metadata", "labels", LABEL_MANAGED)):
        yield scope.write.violate("opt-in", "neither the workload nor its namespace has opted in")


def _check_deny_list(scope: Scope) -> Iterator[Violation]:
    """Forbid writes to protected kinds, to the operator itself and outside the Incident's namespace.

    A system namespace must be listed by name in every matching policy. Incidents in the operator's namespace may act on
    other namespaces and on nodes.
    """
    write, namespace = scope.write, scope.namespace
    if (
        write.after["kind"].removeprefix("Cluster") in _DENIED_KINDS
        or namespace == OPERATOR_NAMESPACE
        or any(labels_of(obj).get("app.kubernetes.io/part-of") == "incident-commander" for obj in scope.affected)
        or (namespace in _SYSTEM_NAMESPACES and any(namespace not in spec.match.namespaces for spec in scope.policies))
    ):
        yield write.violate("deny-list", "the object must never be modified")
    if write.incident.metadata.namespace not in (namespace, OPERATOR_NAMESPACE):
        yield write.violate("namespace-scope", f"Incident {write.incident.key} belongs to another namespace")


def _check_gitops(scope: Scope) -> Iterator[Violation]:
    """Forbid writes that affect objects managed by Argo CD or Flux, unless all policies set ``gitOps: Patch``."""
    changed = scope.write.changed_paths
    is_restart = changed and all(path[-1] in (ANNOTATION_RESTARTED_AT, "restartAt") for path in changed)
    if is_restart or scope.write.call.subresource == "status":
        return  # Git declares neither, so there is no drift.
    created = scope.write.after if scope.write.call.verb == "create" else {}
    if scope.write.step.job and created.get("kind") == "Job":
        if not (labels_of(created) | annotations_of(created)).keys().isdisjoint(_GITOPS_KEYS):
            yield scope.write.violate("gitops", f"a GitOps controller would track {name_of(created)}")
        return  # The step names the workload, but does not write to it.
    if any(spec.git_ops is not GitOps.PATCH for spec in scope.policies):
        for obj in filter(_is_declared_in_git, (scope.target, *scope.dependants)):
            yield scope.write.violate("gitops", f"a GitOps controller manages {name_of(obj)}")


def _is_declared_in_git(obj: Object) -> bool:
    """Return True if Argo CD or Flux reconciles the object. Owned objects only inherit the tracking labels."""
    marks = labels_of(obj) | annotations_of(obj)
    is_suspended = marks.get("kustomize.toolkit.fluxcd.io/reconcile") == "disabled"
    return controller_of(obj) is None and not is_suspended and any(key in marks for key in _GITOPS_KEYS)


def _check_claims(scope: Scope) -> Iterator[Violation]:
    """Forbid a write after a user has taken over its Incident, or another one about an affected object.

    A claim on another Incident applies for one hour. Claims too recent for the executor to have seen are ignored.
    """
    write = scope.write
    affected = {(obj["kind"], scope.namespace, name_of(obj)) for obj in scope.affected}
    for incident in scope.store.scan(kinds.INCIDENT):
        claim = dig(incident, "spec", "claim")
        if not claim or dig(incident, "status", "phase") in ("Resolved", "Closed"):
            continue
        target = tuple(dig(incident, "spec", "targetRef", key) for key in ("kind", "namespace", "name"))
        age = write.at - datetime.fromisoformat(claim["at"])
        is_own = incident["metadata"]["uid"] == write.incident.metadata.uid
        if age > write.tolerance and (is_own or (target in affected and age < timedelta(hours=1))):
            yield write.violate("claim", f"{claim['by']} has claimed Incident {name_of(incident)}")


def _check_rejections(scope: Scope) -> Iterator[Violation]:
    """Forbid an unapproved step that a user rejected in any Incident of the last hour, unless its target changed."""
    write = scope.write
    for stored in () if is_approved(write) else scope.store.scan(kinds.INCIDENT):
        if dig(stored, "status", "outcome") != "Rejected" or dig(stored, "spec", "approval", "decision") != "Reject":
            continue
        status = Incident.model_validate(stored).status
        if status.plan and status.finished_at and write.tolerance < write.at - status.finished_at < timedelta(hours=1):
            rejected = [(step.action, step.target) for step in status.plan.steps]
            if (write.step.action, write.step.target) in rejected:
                yield write.violate("rejection-is-final", f"a user rejected this step in Incident {name_of(stored)}")
