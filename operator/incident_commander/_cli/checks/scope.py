"""Check where the operator is allowed to make changes."""

from collections.abc import Iterator

from incident_commander._cli.checks.facts import Facts, Unread, find_policy
from incident_commander._cli.checks.finding import Finding, ok, unknown, warn
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.namespace_groups import parse_group_policies
from incident_commander._fixes.actions.restore.table import SYSTEM_NAMESPACES
from incident_commander._fixes.planning.policy import parse_stored_policy
from incident_commander.api import kinds
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.removed_settings import advise_removal, describe_removed_settings

_SYSTEM_NAMESPACES_ANNOTATION = "incidentcommander.io/system-namespaces"
"""The binding's annotation that lists the chart value executor.systemNamespaces."""


def check_scope(facts: Facts) -> Iterator[Finding]:
    """Report the policy modes and the opted-in namespaces."""
    policies, namespaces = facts.list_objects(kinds.REMEDIATION_POLICY), facts.list_objects(kinds.NAMESPACE)
    if isinstance(policies, Unread):
        yield unknown(
            "Scope", policies.message, "request `list` permission on remediationpolicies.incidentcommander.io"
        )
        return
    if isinstance(namespaces, Unread):
        yield unknown("Scope", namespaces.message, "request `list` permission on namespaces")
        return
    managed = [fields.name(n) for n in namespaces if fields.text(n, "metadata", "labels", LABEL_MANAGED) == "true"]
    modes = [str(parse_stored_policy(policy).spec.mode) for policy in policies]
    acting = sorted(mode for mode in modes if mode != "Observe")
    if not acting:
        yield ok("Scope", "Observe mode everywhere: fixes are recommended but not applied")
    elif not managed:
        yield warn(
            "Scope",
            f"{len(acting)} policies allow actions, but no namespace is opted in",
            f"kubectl label namespace NAME {LABEL_MANAGED}=true",
        )
    else:
        shown = ", ".join(managed[:5]) + (" …" if len(managed) > 5 else "")
        yield ok("Scope", f"{', '.join(acting)}; opted in: {shown}")


def check_removed_settings(facts: Facts) -> Iterator[Finding]:
    """Warn about each policy that has settings which no longer exist."""
    policies = facts.list_objects(kinds.REMEDIATION_POLICY)
    for policy in () if isinstance(policies, Unread) else policies:
        name, spec = fields.name(policy), fields.mapping(policy, "spec")
        if problem := describe_removed_settings(spec):
            yield warn("Scope", f"policy {name}: {problem}", advise_removal(name, spec))


def check_namespace_groups(facts: Facts) -> Iterator[Finding]:
    """Report each namespace group, and warn about members that do not exist."""
    policies, namespaces = facts.list_objects(kinds.REMEDIATION_POLICY), facts.list_objects(kinds.NAMESPACE)
    if isinstance(policies, Unread) or isinstance(namespaces, Unread):
        return  # Reported by the Scope check.
    existing = set(map(fields.name, namespaces))
    for policy in parse_group_policies(policies):
        for group in policy.spec.namespace_groups or ():
            members = f"group {group.name} of policy {policy.metadata.name}: {', '.join(group.namespaces)}"
            if missing := [name for name in group.namespaces if name not in existing]:
                yield warn(
                    "Groups",
                    f"{members}; there is no namespace {' or '.join(missing)}",
                    "correct spec.namespaceGroups: a namespace that is created with that name joins the group",
                )
            else:
                yield ok("Groups", members)


def system_namespaces(facts: Facts) -> Iterator[Finding]:
    """Warn about policies for system namespaces in which admission still denies the executor."""
    policies = facts.list_objects(kinds.REMEDIATION_POLICY)
    bindings = facts.list_objects(kinds.VALIDATING_ADMISSION_POLICY_BINDING)
    if isinstance(policies, Unread) or isinstance(bindings, Unread):
        return  # Reported by the Scope and Admission checks.
    allowed = {
        name
        for binding in bindings
        if find_policy(binding) == "executor-not-here"
        for name in str((binding["metadata"].get("annotations") or {}).get(_SYSTEM_NAMESPACES_ANNOTATION, "")).split(
            ","
        )
    }
    for policy in policies:
        denied = sorted(_list_remediated_namespaces(policy) & SYSTEM_NAMESPACES - allowed)
        if denied:
            yield warn(
                "Scope",
                f"policy {policy['metadata']['name']} names {', '.join(denied)}, where admission denies the executor",
                f"upgrade with --set 'executor.systemNamespaces={{{','.join(sorted(denied))}}}', or remove it from "
                "spec.match.namespaces: every plan there would be escalated",
            )


def _list_remediated_namespaces(policy: Object) -> set[str]:
    spec = policy.get("spec") or {}
    return set() if spec.get("mode", "Observe") == "Observe" else set((spec.get("match") or {}).get("namespaces") or [])
