"""Membership in the namespace groups that RemediationPolicies declare."""

from collections.abc import Iterable

from incident_commander.api.policy import RemediationPolicy


def list_group_namespaces(policies: Iterable[RemediationPolicy], namespace: str) -> frozenset[str]:
    """Return the namespace and every namespace that shares a group with it.

    The groups of all policies apply. Membership is not transitive, and groups with the same name are not merged.
    """
    return frozenset({namespace}).union(
        *(
            group.namespaces
            for policy in policies
            for group in policy.spec.namespace_groups or ()
            if namespace in group.namespaces
        )
    )
