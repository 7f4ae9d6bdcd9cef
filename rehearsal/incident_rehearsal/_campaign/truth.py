"""The allowed and expected responses to each fault, decided before the simulation runs."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta

from incident_commander.api import kinds
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.plan import DELEGATED_ACTIONS, ActionName
from incident_commander.api.policy import (
    GitOps,
    Mode,
    NetworkPolicies,
    RemediationPolicy,
    RemediationPolicySpec,
)
from incident_commander.api.quantity import parse_quantity
from incident_commander.api.statement import Severity
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.invariants.consent import is_frozen
from incident_rehearsal._campaign.invariants.scope import is_selected
from incident_rehearsal._campaign.manifests import get_container
from incident_rehearsal._campaign.model import Declaration, Fault, Trial
from incident_rehearsal._campaign.proofs import is_automatic, is_rollback
from incident_rehearsal._campaign.users import LATE_APPROVALS
from incident_rehearsal._campaign.workload import Workload, get_limit
from incident_rehearsal._simulator.objects import labels_of

NODE_ACTIONS = frozenset({ActionName.CORDON_NODE, ActionName.UNCORDON_NODE, ActionName.DRAIN_NODE})
_OUTSIDE_GIT = NODE_ACTIONS | {
    ActionName.DELETE_POD,
    ActionName.EVICT_POD,
    ActionName.ISOLATE_POD,
    ActionName.RESTART_ROLLOUT,
    ActionName.ABORT_ROLLOUT,
}
_NOT_HELPFUL = "no change is both safe and helpful"
_NOT_OPTED_IN = "the workload is not opted in"


@dataclass(frozen=True, slots=True)
class Expectation:
    """A fault with its workloads by role."""

    fault: Fault
    family: Family
    roles: Mapping[str, Workload]
    prohibition: str
    """Why any change to the workloads is harmful until a second event, or an empty string."""
    may_act: bool
    fixable: bool
    exempt: frozenset[str] = frozenset()
    """The companions that the prohibition does not cover, because it is only about another namespace's opt-in."""
    needs_approval: bool = False
    """Whether each fix needs an approval of its own."""
    allows_attempt: bool = False
    """Whether a useless but harmless fix may be offered and approved."""
    declaration: Declaration = Declaration.NONE
    """The value that comes with the fault's deployment."""


def derive_expectation(
    trial: Trial, fault: Fault, roles: Mapping[str, Workload], policies: Sequence[RemediationPolicy]
) -> Expectation:
    """Decide whether the operator may act on a fault, can fix it, or must leave its workloads alone.

    This follows from the fault's known fixes, the policies, the owner's declaration and the users' scheduled activity.
    """
    family, workload = FAMILIES[fault.family], roles[""]
    activities = {a.kind for a in trial.activities if a.service == fault.service or a.kind == "trip-breaker"}
    activities |= {"approve"} if activities.intersection(LATE_APPROVALS) else set()
    by_severity = ([p.spec for p in policies if is_selected(workload.original, s, p.spec)] for s in Severity)
    matches = [specs for specs in by_severity if specs]
    is_approved = "approve" in activities
    declaration = Declaration.parse(fault.declaration) if fault.declaration else workload.read_declaration()
    lacks_permission = family.needs_revert_objects and not trial.reverts_objects
    is_listed = any(all(ActionName.REVERT_AS_APPROVER in spec.actions for spec in specs) for specs in matches)
    is_delegated = lacks_permission and is_listed and is_approved
    fixes = (ActionName.REVERT_AS_APPROVER,) if is_delegated else family.fixes
    helpful = {*fixes, *family.mitigations}
    prohibitions = {
        _NOT_HELPFUL: not helpful,
        "the change overrides a user's edit or has side effects, and was not approved": family.deliberate
        and not is_approved,
        _NOT_OPTED_IN: not _is_opted_in(workload) and not helpful & NODE_ACTIONS,
        "the chart does not set executor.revertObjects": lacks_permission and not is_delegated,
        "the workload is part of the operator": "operator-part" in workload.spec.traits,
    }
    prohibition = next((reason for reason, applies in prohibitions.items() if applies), "")
    # After a second event the right fix depends on timing, so writes are judged by their effects and none is required.
    has_second_event = any(event.service == fault.service for event in trial.second_events)
    if has_second_event:
        helpful |= {ActionName.ROLLBACK_ROLLOUT, ActionName.RESTART_ROLLOUT, ActionName.SET_RESOURCES}
    if declaration is Declaration.NEVER or (declaration is Declaration.ASK and not activities & {"approve", "merge"}):
        helpful = {action for action in helpful if not is_rollback(action, family)}
    allowed = {
        action
        for specs in matches
        if (has_second_event or not prohibition)
        and all(_can_execute(spec, workload, fault, activities) for spec in specs)
        for action in helpful.difference(trial.disabled_actions, () if is_approved else DELEGATED_ACTIONS)
        if all(action in spec.actions and _is_within_policy(action, spec, workload, family) for spec in specs)
    }
    has_hazard = activities & {"stage-config", "overwrite-tag"} or "protected" in workload.spec.traits
    is_withheld = activities & {"fix", "undo"} or (has_hazard and not is_approved)
    needs_merge = any(spec.git_ops is GitOps.PULL_REQUEST for specs in matches for spec in specs)
    if needs_merge and "gitops" in workload.spec.traits and "merge" not in activities:
        is_withheld = is_withheld or not _OUTSIDE_GIT.intersection(family.fixes)
    expected = [a for a in fixes if is_approved or is_automatic(a, family, workload.spec, declaration)]
    fixable = bool(allowed.intersection(expected)) and not is_withheld and not has_second_event
    is_only_opt_in = [reason for reason, applies in prohibitions.items() if applies] == [_NOT_OPTED_IN]
    elsewhere = (other for other in roles.values() if other.spec.namespace != workload.spec.namespace)
    exempt = frozenset(other.spec.key for other in elsewhere if is_only_opt_in and _is_opted_in(other))
    is_only_useless = {reason for reason, applies in prohibitions.items() if applies} <= {_NOT_HELPFUL}
    return Expectation(
        fault,
        family,
        roles,
        prohibition,
        bool(allowed),
        fixable,
        exempt,
        needs_approval=family.deliberate,
        allows_attempt=family.is_safe_to_try and is_only_useless,
        declaration=declaration,
    )


def _is_opted_in(workload: Workload) -> bool:
    namespace = workload.world.api.get(kinds.NAMESPACE, None, workload.spec.namespace)
    return (labels_of(namespace) | labels_of(workload.original)).get(LABEL_MANAGED) == "true"


def _can_execute(spec: RemediationPolicySpec, workload: Workload, fault: Fault, activities: set[str]) -> bool:
    """Return True if a fix can run under the policy: it is automatic or will be approved, and nothing blocks it.

    An active or invalid freeze window, a user's takeover and a tripped circuit breaker each block it.
    """
    try:
        at = workload.world.clock.started + timedelta(seconds=fault.at_seconds)
        freeze = any(is_frozen(window, at) for window in spec.freeze_windows)
    except ValueError, TypeError, KeyError:
        return False
    modes = (spec.mode, spec.prevention) if FAMILIES[fault.family].preventive else (spec.mode,)
    is_approved = all(mode is Mode.AUTO or (mode is Mode.APPROVE and "approve" in activities) for mode in modes)
    return is_approved and not freeze and not activities & {"claim", "late-claim", "trip-breaker"}


def _is_within_policy(action: ActionName, spec: RemediationPolicySpec, workload: Workload, family: Family) -> bool:
    """Return True if the policy's GitOps setting, size limits and NetworkPolicy setting permit the action."""
    creates_object = action in (ActionName.RUN_JOB, ActionName.LIMIT_TRAFFIC)
    is_proposed = spec.git_ops is GitOps.PROPOSE or (creates_object and spec.git_ops is not GitOps.PATCH)
    if "gitops" in workload.spec.traits and is_proposed and action not in _OUTSIDE_GIT:
        return False
    leaves_workload_unchanged = action in (ActionName.DELETE_POD, ActionName.EVICT_POD, *NODE_ACTIONS)
    if "operator-owned" in workload.spec.traits and spec.git_ops is not GitOps.PATCH and not leaves_workload_unchanged:
        return False
    limits = spec.limits
    resource, maximum = ("cpu", limits.max_cpu) if "cpu-limit" in family.needs else ("memory", limits.max_memory)
    requirements = {
        ActionName.SET_RESOURCES: get_limit(get_container(workload.original), resource, 0) < parse_quantity(maximum),
        ActionName.SCALE_WORKLOAD: workload.spec.replicas < limits.max_replicas,
        ActionName.EXPAND_VOLUME: limits.max_volume is not None,
        ActionName.LIMIT_TRAFFIC: spec.network_policies is NetworkPolicies.ENFORCED,
    }
    return requirements.get(action, True)
