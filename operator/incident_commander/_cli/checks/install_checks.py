"""Check the health, keys and permissions of the installed components."""

from collections.abc import Iterator, Sequence
from datetime import timedelta

from pydantic import ValidationError

from incident_commander._cli.checks import needs
from incident_commander._cli.checks.audit import check_audit_sinks
from incident_commander._cli.checks.console import check_console
from incident_commander._cli.checks.destinations import check_approval_requests, check_notifications, check_routing
from incident_commander._cli.checks.facts import ADMISSION_POLICIES, Facts, Unread, find_policy
from incident_commander._cli.checks.finding import Finding, fail, ok, unknown, warn
from incident_commander._cli.checks.inputs import find_env_value
from incident_commander._cli.checks.models import language_models
from incident_commander._cli.checks.runbooks import check_runbooks
from incident_commander._cli.checks.scope import (
    check_namespace_groups,
    check_removed_settings,
    check_scope,
    system_namespaces,
)
from incident_commander._cli.checks.sizing import check_memory_limits
from incident_commander._core.consensus.envelope import is_key_valid
from incident_commander._core.consensus.membership import MIN_MEMBERS, is_quarantined, list_members, quorum
from incident_commander._core.ports import Object
from incident_commander._fixes.guards.breaker import list_tripped_namespaces, parse_breaker
from incident_commander._processes.runtime.lease import is_lease_active
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_KEY_ID, ROLES
from incident_commander.api.presets import Preset
from incident_commander.settings import PREFIX

_EXPIRES_SOON = timedelta(days=30)
_LEASE_GRACE = timedelta(seconds=30)
"""Added to the Lease duration to allow for clock skew."""


def check_processes(facts: Facts) -> Iterator[Finding]:
    """Check that the Deployments are ready and that every component renews its Lease."""
    deployments, leases = facts.list_objects(kinds.DEPLOYMENT), facts.list_objects(kinds.LEASE)
    if isinstance(deployments, Unread):
        yield unknown(
            "Deployments", deployments.message, f"request `list` permission on deployments in {facts.namespace}"
        )
    else:
        unready = [d for d in deployments if _ready_replicas(d) < _desired_replicas(d)]
        names = ", ".join(f"{d['metadata']['name']} ({_ready_replicas(d)}/{_desired_replicas(d)})" for d in unready)
        if unready:
            yield fail("Deployments", f"not ready: {names}", f"kubectl describe pods -n {facts.namespace}")
        elif deployments:
            yield ok("Deployments", f"all {len(deployments)} are ready")
    if isinstance(leases, Unread):
        yield unknown("Heartbeats", leases.message, f"request `list` permission on leases in {facts.namespace}")
        return
    expected = ["coordinator", "executor", *(f"agent-{role}" for role in ROLES)]
    at = facts.server_time or facts.now
    renewed = {lease["metadata"]["name"]: is_lease_active(lease, at, _LEASE_GRACE) for lease in leases}
    expired = [name for name in expected if not renewed.get(name)]
    if expired:
        yield fail(
            "Heartbeats",
            f"no heartbeat from: {', '.join(expired)}",
            f"check the logs: kubectl logs deployment/{expired[0]} -n {facts.namespace}",
        )
    else:
        yield ok("Heartbeats", f"coordinator, executor and {len(ROLES)} agents hold their Leases")


def check_agents(facts: Facts) -> Iterator[Finding]:
    """Check that enough agents have valid keys to form a quorum."""
    stored = facts.list_objects(kinds.AGENT)
    if isinstance(stored, Unread):
        yield unknown("Agents", stored.message, "request `list` permission on agents.incidentcommander.io")
        return
    parsed, invalid = _parse_agents(stored)
    if invalid:
        yield fail(
            "Agents", f"invalid Agent resources: {', '.join(invalid)}", "kubectl get agents -o yaml; correct the field"
        )
    members = list_members(parsed, facts.now)
    quarantined = [a.metadata.name for a in parsed if is_quarantined(a, facts.now)]
    excluded = sorted({m.agent for m in members} & {*quarantined, *_inspect_signing_keys(facts, parsed)[0]})
    roles = {str(member.role) for member in members}
    if len(members) < MIN_MEMBERS:
        yield fail(
            "Quorum",
            f"{len(members)} agents have a valid key; {MIN_MEMBERS} are needed",
            "no plan can be certified: renew or add keys (docs/upgrade.md)",
        )
    elif excluded:
        eligible, needed = len(members) - len(excluded), quorum(len(members))
        make_finding = warn if eligible >= needed else fail
        yield make_finding(
            "Quorum",
            f"quorum is {needed} of {len(members)} agents, and {eligible} can vote: votes from {', '.join(excluded)} "
            "are ignored",
            "see Keys and Quarantine" if eligible >= needed else "no plan can be certified: see Keys and Quarantine",
        )
    elif set(ROLES) - roles:
        yield warn(
            "Quorum",
            f"quorum is {quorum(len(members))} of {len(members)} agents; missing roles: "
            f"{', '.join(sorted(set(ROLES) - roles))}",
            "install the missing agents: each role checks a different risk",
        )
    else:
        yield ok("Quorum", f"quorum is {quorum(len(members))} of {len(members)} agents; all six roles are present")
    if quarantined:
        yield fail(
            "Quarantine",
            f"quarantined for misbehaviour and unable to vote: {', '.join(quarantined)}",
            f"review the evidence: kubectl get agent {quarantined[0]} -o yaml; then rotate its key and clear "
            "status.quarantine",
        )
    expiries = {a.metadata.name: max(key.not_after for key in a.spec.public_keys) for a in parsed}
    expiring = [name for name, expiry in expiries.items() if expiry <= facts.now + _EXPIRES_SOON]
    if expiring and len(members) >= MIN_MEMBERS:
        yield warn("Keys", f"keys expire within 30 days: {', '.join(expiring)}", "rotate them (docs/upgrade.md)")


def check_signing_keys(facts: Facts) -> Iterator[Finding]:
    """Check that each running agent signs with a valid key. Otherwise it looks healthy but its votes are ignored."""
    stored, leases = facts.list_objects(kinds.AGENT), facts.list_objects(kinds.LEASE)
    if isinstance(stored, Unread) or isinstance(leases, Unread):
        return  # Reported by the Agents and Heartbeats checks.
    invalid, unreported, checked = _inspect_signing_keys(facts, _parse_agents(stored)[0])
    if invalid:
        signed = ", ".join(f"{name} (signs with {key_id[:12]})" for name, key_id in invalid.items())
        first, *others = invalid
        yield fail(
            "Keys",
            f"votes are ignored because the signing key is not valid for the Agent: {signed}",
            f"incident-commander keys rotate {first} -n {facts.namespace}"
            + (f"; then the same for {', '.join(others)}" if others else ""),
        )
    if unreported:
        yield unknown(
            "Keys",
            f"unknown signing key: {', '.join(unreported)}",
            f"the agent's Lease lacks {ANNOTATION_KEY_ID}: upgrade the release to this version",
        )
    if checked and not invalid and not unreported:
        yield ok("Keys", f"{checked} agents sign with a valid key")


def check_rbac(facts: Facts) -> Iterator[Finding]:
    """Check each ServiceAccount for missing and excessive permissions."""
    hook = needs.setup_hook_permissions(facts.namespace)
    reviews = {r: a for r, a in facts.permissions.items() if r.user and r not in hook}
    unread = next((a for a in reviews.values() if isinstance(a, Unread)), None)
    if unread is not None:
        yield unknown(
            "RBAC",
            unread.message,
            "request `create` permission on subjectaccessreviews, or ClusterRole system:auth-delegator",
        )
        return
    needed, forbidden = (
        needs.list_operator_permissions(facts.namespace),
        needs.list_forbidden_permissions(facts.namespace),
    )
    journaled = find_env_value(facts.list_objects(kinds.DEPLOYMENT), "INCIDENT_COMMANDER_CHANGES_RESOURCES") or ""
    granted = needs.journal_permissions(facts.namespace, journaled)
    needed += [permission for permission in forbidden if permission in granted]
    forbidden = [permission for permission in forbidden if permission not in granted]
    missing = [f"{_service_account_name(r.user)}: {r.verb} {r.resource}" for r in needed if reviews.get(r) is False]
    excessive = [f"{_service_account_name(r.user)}: {r.verb} {r.resource}" for r in forbidden if reviews.get(r) is True]
    if missing:
        yield fail(
            "RBAC",
            f"missing: {'; '.join(missing[:4])}{_format_overflow(missing)}",
            "apply the roles again (upgrade the release)",
        )
    if excessive:
        yield fail(
            "RBAC",
            f"excessive permissions: {'; '.join(excessive[:4])}{_format_overflow(excessive)}",
            "remove the binding that grants them (kubectl get clusterrolebindings -o wide): no component may both "
            "approve and apply a fix",
        )
    if not missing and not excessive:
        yield ok(
            "RBAC",
            f"all {len(needed)} required permissions are granted, and all {len(forbidden)} forbidden ones are denied",
        )


def check_admission(facts: Facts) -> Iterator[Finding]:
    """Check that the admission policies, which restrict writes by field, are enforced."""
    bindings = facts.list_objects(kinds.VALIDATING_ADMISSION_POLICY_BINDING)
    if isinstance(bindings, Unread):
        yield unknown("Admission", bindings.message, "request `list` permission on validatingadmissionpolicybindings")
        return
    enforced = {
        find_policy(binding)
        for binding in bindings
        if "Deny" in ((binding.get("spec") or {}).get("validationActions") or [])
    }
    expected = (*ADMISSION_POLICIES, *_list_preset_policies(facts))
    missing = [name for name in expected if name not in enforced]
    if missing:
        yield fail(
            "Admission",
            f"not enforced: {', '.join(missing)}",
            "apply the ValidatingAdmissionPolicies and their bindings again (upgrade the release)",
        )
    else:
        yield ok("Admission", f"all {len(expected)} policies are enforced")


def _list_preset_policies(facts: Facts) -> list[str]:
    """Return the admission policies that only some presets and values install."""
    deployments = facts.list_objects(kinds.DEPLOYMENT)
    preset = find_env_value(deployments, f"{PREFIX}PRESET")
    is_needed = {
        "approval-required": preset == Preset.APPROVE,
        "executor-gitops-pause-only": find_env_value(deployments, f"{PREFIX}GITOPS_ARGO_NAMESPACE") is not None,
        "executor-revert-objects": find_env_value(deployments, f"{PREFIX}REVERT_OBJECTS") == "true",
        "patch-fields-only": preset in (Preset.APPROVE, Preset.AUTO),
    }
    return [name for name, needed in is_needed.items() if needed]


def check_breaker(facts: Facts) -> Iterator[Finding]:
    """Check for tripped circuit breakers, which block fixes until they are reset."""
    if isinstance(facts.breaker, Unread):
        yield unknown("Breaker", facts.breaker.message, f"request `get` permission on configmaps in {facts.namespace}")
    elif stops := parse_breaker(facts.breaker).stops:
        yield fail(
            "Breaker",
            "; ".join(f"tripped at {format_time(s.at) if s.at else 'an unknown time'}: {s.reason}" for s in stops),
            "review the failed fixes, then: incident-commander breaker reset --reason ...",
        )
    elif namespaces := list_tripped_namespaces(parse_breaker(facts.breaker)):
        yield warn(
            "Breaker",
            f"tripped for these namespaces: {', '.join(namespaces)}",
            f"see `incident-commander breaker status`, then: incident-commander breaker reset -n {namespaces[0]}",
        )
    else:
        yield ok("Breaker", "closed")


CHECKS = (
    check_processes,
    check_memory_limits,
    check_agents,
    check_signing_keys,
    check_rbac,
    check_admission,
    check_runbooks,
    check_scope,
    system_namespaces,
    check_namespace_groups,
    check_breaker,
    check_notifications,
    check_routing,
    check_approval_requests,
    check_removed_settings,
    language_models,
    check_console,
    check_audit_sinks,
)


def _parse_agents(items: Sequence[Object]) -> tuple[list[Agent], list[str]]:
    parsed, invalid = [], []
    for item in items:
        try:
            parsed.append(Agent.model_validate(item))
        except ValidationError:
            invalid.append(str((item.get("metadata") or {}).get("name", "?")))
    return parsed, invalid


def _inspect_signing_keys(facts: Facts, agents: Sequence[Agent]) -> tuple[dict[str, str], list[str], int]:
    """Return the running agents' invalid keys by agent, the agents that report no key, and the number checked."""
    leases = facts.list_objects(kinds.LEASE)
    at = facts.server_time or facts.now
    active_leases = {
        str(x["metadata"]["name"]): x
        for x in ([] if isinstance(leases, Unread) else leases)
        if is_lease_active(x, at, _LEASE_GRACE)
    }
    invalid, unreported, checked = {}, [], 0
    for agent in agents:
        name = agent.metadata.name
        lease = active_leases.get(f"agent-{name}")
        if lease is None:
            continue
        checked += 1
        key_id = str((lease["metadata"].get("annotations") or {}).get(ANNOTATION_KEY_ID) or "")
        if not key_id:
            unreported.append(name)
        elif not any(key.key_id == key_id and is_key_valid(key, facts.now) for key in agent.spec.public_keys):
            invalid[name] = key_id
    return invalid, unreported, checked


def _ready_replicas(deployment: Object) -> int:
    return int((deployment.get("status") or {}).get("readyReplicas") or 0)


def _desired_replicas(deployment: Object) -> int:
    return int((deployment.get("spec") or {}).get("replicas", 1))


def _service_account_name(user: str) -> str:
    return user.rpartition(":")[2]


def _format_overflow(items: Sequence[str]) -> str:
    """Return the "and N more" suffix for a list cut to four items, or an empty string."""
    return f" and {len(items) - 4} more" if len(items) > 4 else ""
