"""The effective policy of a target: all matching policies, merged to the strictest value of each field."""

from collections.abc import Mapping, Sequence
from decimal import Decimal
from fnmatch import fnmatchcase
from functools import reduce

from pydantic import ValidationError

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.planning.parsed_once import parsed_once
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.policy import (
    ApprovalPolicy,
    ConsensusPolicy,
    Detection,
    FreezeWindow,
    GitOps,
    Limits,
    Mode,
    NamespaceGroup,
    NetworkPolicies,
    PolicyMatch,
    RemediationPolicy,
    RemediationPolicySpec,
    VerificationPolicy,
)
from incident_commander.api.quantity import parse_quantity
from incident_commander.api.statement import Severity

_STRICTEST_FIRST = (Mode.OBSERVE, Mode.APPROVE, Mode.AUTO)
_NAME_SEPARATOR = "+"
"""Separates the names of merged policies. It cannot occur in an object name."""


def select_policy(
    policies: Sequence[RemediationPolicy],
    *,
    namespace: str,
    labels: Mapping[str, str],
    severity: Severity,
    target_kind: str,
) -> RemediationPolicy | None:
    """Return the effective policy for a target, or None when none matches (which means Observe).

    ``namespace`` is "" for a cluster-level target, which only a policy without ``namespaces`` or with the
    literal "" matches. When several match, the strictest value of each field holds; the name lists them all.
    """
    matching = [
        policy
        for policy in sorted(policies, key=lambda p: p.metadata.name)
        if matches(policy.spec.match, namespace, labels, severity, target_kind)
    ]
    if not matching:
        return None
    if len(matching) == 1:
        return matching[0]
    name = _NAME_SEPARATOR.join(policy.metadata.name for policy in matching)
    spec = reduce(_merge_specs, (policy.spec for policy in matching))
    # Skip validation: the merged policy may exceed the schema's limit on freeze windows.
    spec = spec.model_copy(
        update={
            "match": _select_match(matching, namespace),
            "freeze_windows": _merge_freeze_windows(matching),
            "namespace_groups": _merge_groups(matching),
        }
    )
    return RemediationPolicy(metadata=ObjectMeta(name=name)).model_copy(update={"spec": spec})


def get_mode(policy: RemediationPolicy | None) -> Mode:
    """Return the policy's mode, or Observe if there is no policy."""
    return policy.spec.mode if policy is not None else Mode.OBSERVE


def needs_approval(mode: str, plan: Plan | None) -> bool:
    """Return True if the plan must be approved before it is executed in this mode."""
    return mode == Mode.APPROVE or (mode == Mode.AUTO and plan is not None and plan.needs_approval)


def split_policy_names(effective: str) -> list[str]:
    """Split the name of an effective policy, as in ``status.policy``, into the names of its sources."""
    return effective.split(_NAME_SEPARATOR) if effective else []


def strictest_consensus(policies: Sequence[RemediationPolicy]) -> ConsensusPolicy:
    """Merge the consensus settings of several policies to the strictest values."""
    return reduce(_merge_consensus, (policy.spec.consensus for policy in policies))


@parsed_once
def parse_stored_policy(stored: Mapping[str, object]) -> RemediationPolicy:
    """Parse a stored policy.

    An invalid policy, such as one from a newer version, becomes an Observe policy with the valid parts of its match.
    """
    try:
        return RemediationPolicy.model_validate(stored)
    except ValidationError:
        match = fields.mapping(stored, "spec", "match")
        return RemediationPolicy(
            metadata=ObjectMeta(name=fields.name(stored)), spec=RemediationPolicySpec(match=_parse_valid_fields(match))
        )


def _parse_valid_fields(match: Object) -> PolicyMatch:
    """Parse the valid fields of a match. An omitted field matches everything."""
    parsed = PolicyMatch()
    for name in match:
        try:
            part = PolicyMatch.model_validate({name: match[name]})
        except ValidationError:
            continue
        parsed = parsed.model_copy(update={field: getattr(part, field) for field in part.model_fields_set})
    return parsed


def matches(
    match: PolicyMatch, namespace: str, labels: Mapping[str, str], severity: Severity, target_kind: str
) -> bool:
    """Return True if the match selects a target with these properties."""
    return (
        (not match.namespaces or any(fnmatchcase(namespace, pattern) for pattern in match.namespaces))
        and all(labels.get(key) == value for key, value in match.selector.match_labels.items())
        and (not match.severities or severity in match.severities)
        and (not match.kinds or target_kind in match.kinds)
    )


def get_bounds(policy: RemediationPolicy | None) -> Bounds:
    """Return the policy's limits for actions. Without a policy, recommendations use the defaults."""
    limits = policy.spec.limits if policy is not None else Limits()
    return Bounds(
        max_replicas=limits.max_replicas,
        max_memory=limits.max_memory,
        max_cpu=limits.max_cpu,
        min_healthy_percent=limits.min_healthy_percent,
        max_volume=limits.max_volume or "",
        network_policies_enforced=policy is not None and policy.spec.network_policies is NetworkPolicies.ENFORCED,
    )


def _merge_specs(left: RemediationPolicySpec, right: RemediationPolicySpec) -> RemediationPolicySpec:
    """Merge two policies to the stricter value of each field, except ``match``, freeze windows and groups."""
    return RemediationPolicySpec(
        mode=min(left.mode, right.mode, key=_STRICTEST_FIRST.index),
        prevention=min(left.prevention, right.prevention, key=_STRICTEST_FIRST.index),
        actions=[name for name in ActionName if name in left.actions and name in right.actions],
        auto_proposers=sorted({*(left.auto_proposers or ())} & {*(right.auto_proposers or ())}) or None,
        auto_runbooks=sorted({*(left.auto_runbooks or ())} & {*(right.auto_runbooks or ())}) or None,
        min_confidence=max(left.min_confidence, right.min_confidence),
        limits=_merge_limits(left.limits, right.limits),
        verification=_merge_verification(left.verification, right.verification),
        approval=ApprovalPolicy(
            expires_after_seconds=min(left.approval.expires_after_seconds, right.approval.expires_after_seconds),
        ),
        consensus=_merge_consensus(left.consensus, right.consensus),
        network_policies=NetworkPolicies.UNKNOWN
        if NetworkPolicies.UNKNOWN in (left.network_policies, right.network_policies)
        else NetworkPolicies.ENFORCED,
        detection=left.detection if left.detection is right.detection else Detection.ALERTS,
        release_grace_seconds=max(left.release_grace_seconds, right.release_grace_seconds),
        git_ops=min(left.git_ops, right.git_ops, key=list(GitOps).index),
    )


def _select_match(policies: Sequence[RemediationPolicy], namespace: str) -> PolicyMatch:
    """Choose the ``spec.match`` of a merged policy, preferring one that does not list the namespace.

    A system namespace is only eligible if every policy lists it.
    """
    return min((p.spec.match for p in policies), key=lambda match: namespace in match.namespaces)


def _merge_freeze_windows(policies: Sequence[RemediationPolicy]) -> list[FreezeWindow]:
    windows: list[FreezeWindow] = []
    for policy in policies:
        windows += [window for window in policy.spec.freeze_windows if window not in windows]
    return windows


def _merge_groups(policies: Sequence[RemediationPolicy]) -> list[NamespaceGroup] | None:
    groups: list[NamespaceGroup] = []
    for policy in policies:
        groups += [group for group in policy.spec.namespace_groups or () if group not in groups]
    return groups or None


def _merge_limits(left: Limits, right: Limits) -> Limits:
    """Return the stricter value of each limit. ``maxVolume`` is set only if both policies set it."""
    return Limits(
        max_attempts=min(left.max_attempts, right.max_attempts),
        cooldown_seconds=max(left.cooldown_seconds, right.cooldown_seconds),
        max_concurrent=min(left.max_concurrent, right.max_concurrent),
        max_per_hour=min(left.max_per_hour, right.max_per_hour),
        max_per_namespace_per_hour=min(left.namespace_budget, right.namespace_budget)
        if left.max_per_namespace_per_hour or right.max_per_namespace_per_hour
        else None,
        min_healthy_percent=max(left.min_healthy_percent, right.min_healthy_percent),
        max_replicas=min(left.max_replicas, right.max_replicas),
        max_memory=min(left.max_memory, right.max_memory, key=_parse_limit),
        max_cpu=min(left.max_cpu, right.max_cpu, key=_parse_limit),
        max_volume=None
        if left.max_volume is None or right.max_volume is None
        else min(left.max_volume, right.max_volume, key=_parse_limit),
    )


def _parse_limit(text: str) -> Decimal:
    """Parse a quantity. An invalid one sorts lowest, so it survives the merge and the action reports it."""
    try:
        return parse_quantity(text)
    except ValueError:
        return Decimal("-Infinity")


def _merge_verification(left: VerificationPolicy, right: VerificationPolicy) -> VerificationPolicy:
    """Merge to the longest durations and the union of queries, which may exceed the schema's limit."""
    return VerificationPolicy.model_construct(
        window_seconds=_max_optional(left.window_seconds, right.window_seconds),
        settle_seconds=_max_optional(left.settle_seconds, right.settle_seconds),
        poll_seconds=_max_optional(left.poll_seconds, right.poll_seconds),
        promql=[*left.promql, *(check for check in right.promql if check not in left.promql)],
    )


def _merge_consensus(left: ConsensusPolicy, right: ConsensusPolicy) -> ConsensusPolicy:
    """Merge voting settings to the higher quorum, all required roles, and the shorter rounds."""
    return ConsensusPolicy(
        min_quorum=_max_optional(left.min_quorum, right.min_quorum),
        required_roles=[*left.required_roles, *(r for r in right.required_roles if r not in left.required_roles)],
        round_seconds=min(left.round_seconds, right.round_seconds),
    )


def _max_optional(left: int | None, right: int | None) -> int | None:
    values = [value for value in (left, right) if value is not None]
    return max(values, default=None)


def is_detection_enabled(target: Object, policies: Sequence[RemediationPolicy]) -> bool:
    """Return True unless one of the target's policies turns detection off.

    A rule may report the same failure as critical, so the policies for that severity apply too.
    """
    namespace, labels = fields.namespace(target), fields.strings(target, "metadata", "labels")
    return not any(
        matches(policy.spec.match, namespace, labels, severity, target["kind"])
        for policy in policies
        if policy.spec.detection is Detection.ALERTS
        for severity in (Severity.WARNING, Severity.CRITICAL)
    )
