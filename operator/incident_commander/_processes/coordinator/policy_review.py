"""Pure computation of a RemediationPolicy's status conditions."""

import re
from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from types import MappingProxyType
from typing import Any

from pydantic import ValidationError

from incident_commander._core.consensus.membership import MIN_MEMBERS, list_members, quorum
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.guards.freeze import active_freeze
from incident_commander._fixes.planning.promql import unparsable_checks
from incident_commander.api.agent import Agent
from incident_commander.api.conditions import PolicyConditionType, set_condition
from incident_commander.api.jobs import TEMPLATE_TARGET_KINDS
from incident_commander.api.kinds import find_kind_by_name
from incident_commander.api.meta import Condition
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import GitOps, Mode, PolicyMatch, RemediationPolicy
from incident_commander.api.quantity import parse_quantity
from incident_commander.api.reasons import PolicyReason
from incident_commander.api.removed_settings import advise_removal, describe_removed_settings, list_unmet_choices

_CHARACTER_CLASS = re.compile(r"\[!?[^\[\]]+\]")
_GLOB_CHARACTERS = frozenset("abcdefghijklmnopqrstuvwxyz0123456789-*?")
_STRICTEST_FIRST = (Mode.OBSERVE, Mode.APPROVE, Mode.AUTO)


Verdict = tuple[bool | None, PolicyReason, str]


def review(
    policy: RemediationPolicy,
    others: Sequence[RemediationPolicy],
    agents: Sequence[Agent],
    now: datetime,
    disabled_actions: Collection[ActionName] = (),
    refused_queries: Mapping[str, str] = MappingProxyType({}),
    *,
    is_read_only: bool = False,
    stored_spec: Mapping[str, Any] = MappingProxyType({}),
) -> list[Condition]:
    """Return the conditions ``Accepted`` (the policy is valid) and ``Effective`` (it can allow a fix).

    ``disabled_actions`` are not enabled in this installation. ``refused_queries`` maps queries to Prometheus errors.
    ``stored_spec`` is the spec as the API server has it, with any removed settings.
    """
    problem = _find_invalid_value(policy, now)
    if problem:
        accepted: Verdict = (
            False,
            PolicyReason.INVALID_VALUE,
            f"{problem}; remediation is blocked until this is fixed",
        )
        effective: Verdict = (None, PolicyReason.INVALID_VALUE, "see condition Accepted")
    else:
        accepted = _check_queries(policy, refused_queries) or _check_settings(policy, stored_spec)
        effective = _check_effective(policy, others, agents, now)
        if effective[0]:
            effective = _check_enabled_actions(policy, disabled_actions, effective)
        if effective[0] and is_read_only:
            effective = _check_read_only(policy, effective)
    return _update_conditions(policy.status.conditions, policy.metadata.generation, accepted, effective, now)


def build_unparsable_conditions(body: dict[str, Any], error: ValidationError, now: datetime) -> list[Condition]:
    """Return the conditions of a policy that this version cannot parse."""
    errors = error.errors(include_url=False, include_context=False)[:3]
    detail = "; ".join(f"{'.'.join(map(str, e['loc']))}: {e['msg']} (found {e.get('input')!r:.60})" for e in errors)
    message = f"{detail}; until this is fixed, every Incident that the policy might match is only observed"
    before = [Condition.model_validate(c) for c in (body.get("status") or {}).get("conditions") or []]
    accepted: Verdict = (False, PolicyReason.NOT_UNDERSTOOD, message)
    effective: Verdict = (None, PolicyReason.NOT_UNDERSTOOD, "see condition Accepted")
    return _update_conditions(before, int(body["metadata"].get("generation") or 0), accepted, effective, now)


def _update_conditions(
    before: Sequence[Condition], generation: int, accepted: Verdict, effective: Verdict, now: datetime
) -> list[Condition]:
    conditions = list(before)
    for type_, (status, reason, message) in (
        (PolicyConditionType.ACCEPTED, accepted),
        (PolicyConditionType.EFFECTIVE, effective),
    ):
        conditions = set_condition(conditions, type_, status, reason, message, generation=generation, now=now)
    return conditions


def _check_settings(policy: RemediationPolicy, stored_spec: Mapping[str, Any]) -> Verdict:
    """Accept the policy, unless its removed settings make it do less than its author chose."""
    if not (removed := describe_removed_settings(stored_spec)):
        return True, PolicyReason.ACCEPTED, _summarize(policy)
    message = f"{removed}; {advise_removal(policy.metadata.name, stored_spec)}"
    return not list_unmet_choices(stored_spec), PolicyReason.REMOVED_SETTINGS, message


def _summarize(policy: RemediationPolicy) -> str:
    spec = policy.spec
    actions = ", ".join(spec.actions) or "none"
    return f"mode {spec.mode}; actions: {actions}; {len(spec.freeze_windows)} freeze windows"


def _find_invalid_value(policy: RemediationPolicy, now: datetime) -> str:
    """Return the first error that schema validation cannot catch, or an empty string."""
    for window in policy.spec.freeze_windows:
        try:
            active_freeze([window], now)
        except ValueError as error:
            return f"spec.freezeWindows: {error}"
    limits = policy.spec.limits
    for field, text in (("maxMemory", limits.max_memory), ("maxCPU", limits.max_cpu)):
        try:
            parse_quantity(text)
        except ValueError as error:
            return f"spec.limits.{field}: {error}"
    for glob in policy.spec.match.namespaces:
        problem = _check_glob(glob)
        if problem:
            return f"spec.match.namespaces: {glob!r} {problem}"
    unknown = [kind for kind in policy.spec.match.kinds if find_kind_by_name(kind) is None]
    if unknown:
        return f"spec.match.kinds: {', '.join(unknown)} is not a kind that this operator knows"
    return ""


def _check_queries(policy: RemediationPolicy, refused: Mapping[str, str]) -> Verdict | None:
    """Return a verdict for the first invalid query, or None. Such a query blocks verification, not execution."""
    path, checks = "spec.verification.promql", policy.spec.verification.promql
    problems = unparsable_checks(checks, path)
    problems += [f"{path}[{n}]: {refused[check.query]}" for n, check in enumerate(checks) if check.query in refused]
    if not problems:
        return None
    message = f"{problems[0]}; verification will be Inconclusive until this query is fixed"
    return False, PolicyReason.INVALID_VALUE, message


def _check_glob(glob: str) -> str:
    """Return why an ``fnmatch`` glob can never match a namespace name, or an empty string."""
    literal = _CHARACTER_CLASS.sub("", glob)
    if "[" in literal or "]" in literal:
        return "has an unmatched bracket; use a character class such as [abc], or remove it"
    invalid = sorted(set(literal) - _GLOB_CHARACTERS)
    if invalid:
        return (
            f"can match no namespace: it contains {invalid[0]!r}, but names use only lower-case letters, digits and -"
        )
    return ""


def _check_effective(
    policy: RemediationPolicy, others: Sequence[RemediationPolicy], agents: Sequence[Agent], now: datetime
) -> Verdict:
    """Return the policy's Effective condition: whether it can allow a fix, and if not, why."""
    spec = policy.spec
    if spec.mode is Mode.OBSERVE:
        return False, PolicyReason.OBSERVE_ONLY, "mode Observe: plans are recommended, nothing is changed"
    supported_kinds = {kind for action in spec.actions for kind in CATALOGUE[action].kinds}
    supported_kinds.update(TEMPLATE_TARGET_KINDS if ActionName.RUN_JOB in spec.actions else ())
    if spec.match.kinds and not supported_kinds & set(spec.match.kinds):
        message = f"none of {', '.join(spec.actions)} supports {', '.join(spec.match.kinds)}"
        return False, PolicyReason.NEVER_MATCHES, message
    for other in others:
        if other.metadata.name != policy.metadata.name and _covers(other.spec.match, spec.match):
            overridden = _describe_override(policy, other)
            if overridden:
                return False, PolicyReason.OVERRIDDEN, overridden
    quorum_problem = _check_quorum(policy, agents, now)
    if quorum_problem:
        return False, PolicyReason.QUORUM_UNREACHABLE, quorum_problem
    behaviour = "each plan needs approval" if spec.mode is Mode.APPROVE else "plans are executed automatically"
    return True, PolicyReason.ACTS, behaviour + _describe_ignored_quorum(policy, agents, now)


def _describe_ignored_quorum(policy: RemediationPolicy, agents: Sequence[Agent], now: datetime) -> str:
    """Return a note if ``minQuorum`` is below the default quorum and so has no effect."""
    wanted, members = policy.spec.consensus.min_quorum, len(list_members(agents, now))
    if wanted is None or members < MIN_MEMBERS or wanted >= quorum(members):
        return ""
    return (
        f"; spec.consensus.minQuorum {wanted} has no effect: {members} Agents need {quorum(members)} matching votes, "
        "and a"
        " policy can only raise the quorum"
    )


def _check_enabled_actions(policy: RemediationPolicy, disabled: Collection[ActionName], verdict: Verdict) -> Verdict:
    """Adjust the verdict for actions that the policy lists but the installation does not enable."""
    missing = [action for action in policy.spec.actions if action in disabled]
    if not missing:
        return verdict
    message = f"not enabled in this installation: {', '.join(missing)} (see actions in the chart's values)"
    if set(policy.spec.actions) <= {*missing, ActionName.ESCALATE}:
        return False, PolicyReason.ACTIONS_DISABLED, message
    return verdict[0], verdict[1], f"{verdict[2]}; {message}"


def _check_read_only(policy: RemediationPolicy, verdict: Verdict) -> Verdict:
    """Adjust the verdict for an executor that has no write permissions, and so can only open pull requests."""
    message = "the executor cannot write to workloads; set the chart value preset to approve or auto"
    if policy.spec.git_ops is GitOps.PULL_REQUEST:
        return verdict[0], verdict[1], f"{verdict[2]}; {message}"
    return False, PolicyReason.ACTIONS_DISABLED, message


def _describe_override(policy: RemediationPolicy, other: RemediationPolicy) -> str:
    """Return how a broader, stricter policy overrides this one, or an empty string."""
    name = other.metadata.name
    if _STRICTEST_FIRST.index(other.spec.mode) < _STRICTEST_FIRST.index(policy.spec.mode):
        return f"RemediationPolicy {name} applies everywhere that this one does, in the stricter mode {other.spec.mode}"
    if not set(other.spec.actions) & set(policy.spec.actions):
        return f"RemediationPolicy {name} applies everywhere that this one does and allows none of its actions"
    return ""


def _covers(other: PolicyMatch, match: PolicyMatch) -> bool:
    """Return True if ``other`` matches everything that ``match`` does. Globs must be identical or ``*``."""
    namespaces = (
        not other.namespaces
        or "*" in other.namespaces
        or (bool(match.namespaces) and set(match.namespaces) <= set(other.namespaces))
    )
    labels = other.selector.match_labels.items() <= match.selector.match_labels.items()
    severities = not other.severities or (bool(match.severities) and set(match.severities) <= set(other.severities))
    kinds = not other.kinds or (bool(match.kinds) and set(match.kinds) <= set(other.kinds))
    return namespaces and labels and severities and kinds


def _check_quorum(policy: RemediationPolicy, agents: Sequence[Agent], now: datetime) -> str:
    """Return why the current Agents cannot meet the policy's quorum or required roles, or an empty string."""
    wanted = policy.spec.consensus
    members = list_members(agents, now)
    if wanted.min_quorum is not None and wanted.min_quorum > len(members):
        return f"spec.consensus.minQuorum is {wanted.min_quorum}, but only {len(members)} Agents have a valid key"
    missing = [role for role in wanted.required_roles if role not in {m.role for m in members}]
    if missing:
        return f"spec.consensus.requiredRoles: no Agent with a valid key has the role {', '.join(missing)}"
    return ""
