"""The "Avoid" and "Who" lines of a report."""

from collections.abc import Mapping

from incident_agents._diagnosis.case import Case
from incident_commander._facts.kube.listing import SYSTEM
from incident_commander._facts.kube.owners import list_teams
from incident_commander._fixes.planning.template import build_values, expand
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal

_SAME_REVISION = "a rollback: other pods of the same revision are healthy"
_PLATFORM = "the cluster administrators"
_SYSCTLS = ("fileWatches", "memoryMaps")
"""Limits that can only be set on the node."""


def get_avoid_advice(hypothesis: Hypothesis) -> str:
    """Return the actions to avoid for a hypothesis, or an empty string.

    The cause's default warning is omitted if a specific remedy might contradict it.
    """
    facts, record = hypothesis.facts, hypothesis.cause.record
    if "avoid" in facts:
        return facts["avoid"]
    if hypothesis.cause is Cause.CRASH_LOOP and "controller" in facts and "rolloutAgeSeconds" not in facts:
        return ""  # the rollout time is unknown
    is_isolated = facts.get("otherReplicasHealthy") == "true" and facts.get("recentRollout") == "false"
    if is_isolated and hypothesis.cause is Cause.CRASH_LOOP:
        return _SAME_REVISION
    remedy = facts.get("remedy", "").lower()
    is_compatible = record.avoid_unless and not any(word in remedy for word in record.avoid_unless)
    return (
        _try_expand(record.avoid, build_values(Incident(), hypothesis))
        if is_compatible or "remedy" not in facts
        else ""
    )


def get_responsible_party(hypothesis: Hypothesis, case: Case) -> str:
    """Return the party responsible for the fix: set by the cause, or the team of the object, its pods or namespace."""
    by_cause = _try_expand(hypothesis.cause.record.advice.owner, build_values(Incident(), hypothesis))
    ref = hypothesis.object
    if hypothesis.facts.get("resource") in _SYSCTLS:
        return _PLATFORM
    if by_cause or ref is None:
        return by_cause
    return _describe_team(ref, case) or (_PLATFORM if _is_platform_object(ref) else f"the owner of {ref}")


def _describe_team(ref: TargetRef, case: Case) -> str:
    namespace = case.find(kinds.NAMESPACE, "", ref.namespace) if ref.namespace else None
    pods = case.by_ref[str(ref)].active_pods[:1] if str(ref) in case.by_ref else ()
    team_names = [
        team for obj in (case.object_of(ref), *pods, namespace) if obj is not None for team in list_teams(obj)
    ]
    return f"{team_names[0]}, owner of {ref}" if team_names else ""


def _is_platform_object(ref: TargetRef) -> bool:
    return ref.namespace == SYSTEM or ref.kind == kinds.NODE.kind


def _try_expand(text: str, values: Mapping[str, str]) -> str:
    """Fill the template's placeholders, or return an empty string if a value is missing."""
    try:
        return expand(text, values)
    except Refusal:
        return ""
