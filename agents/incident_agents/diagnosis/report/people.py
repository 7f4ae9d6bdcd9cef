"""What people should not do about a cause, and who can mend it."""

from __future__ import annotations

from collections.abc import Mapping

from incident_agents.diagnosis.case import Case
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal
from incident_commander.evidence.listing import SYSTEM
from incident_commander.evidence.owners import teams
from incident_commander.planning.template import expand, values_of

_SAME_REVISION = "a rollback: other pods of the same revision are well"
_PLATFORM = "the cluster administrators"
_SYSCTLS = ("fileWatches", "memoryMaps")
"""Limits that only a node has."""


def avoided(hypothesis: Hypothesis) -> str:
    """What makes it worse or does not help; empty where nothing of the kind is known.

    What usually does not help may be the very thing where a remedy of its own is known.
    """
    facts, record = hypothesis.facts, hypothesis.cause.record
    if "avoid" in facts:
        return facts["avoid"]
    if hypothesis.cause is Cause.CRASH_LOOP and "controller" in facts and "rolloutAgeSeconds" not in facts:
        return ""  # when it was rolled out is not known
    alone = facts.get("otherReplicasHealthy") == "true" and facts.get("recentRollout") == "false"
    if alone and hypothesis.cause is Cause.CRASH_LOOP:
        return _SAME_REVISION
    remedy = facts.get("remedy", "").lower()
    agrees = record.avoid_unless and not any(word in remedy for word in record.avoid_unless)
    return _expanded(record.avoid, values_of(Incident(), hypothesis)) if agrees or "remedy" not in facts else ""


def mender(hypothesis: Hypothesis, case: Case) -> str:
    """Who can do what helps: by the cause, else the team that the object, its pods or its namespace name."""
    by_cause = _expanded(hypothesis.cause.record.advice.who, values_of(Incident(), hypothesis))
    about = hypothesis.object
    if hypothesis.facts.get("resource") in _SYSCTLS:
        return _PLATFORM
    if by_cause or about is None:
        return by_cause
    return _team(about, case) or (_PLATFORM if _of_platform(about) else f"whoever owns {about}")


def _team(about: TargetRef, case: Case) -> str:
    place = case.find(kinds.NAMESPACE, "", about.namespace) if about.namespace else None
    own = case.by_ref[str(about)].living[:1] if str(about) in case.by_ref else ()
    named = [team for obj in (case.object_of(about), *own, place) if obj is not None for team in teams(obj)]
    return f"{named[0]}, who own {about}" if named else ""


def _of_platform(about: TargetRef) -> bool:
    return about.namespace == SYSTEM or about.kind == kinds.NODE.kind


def _expanded(text: str, values: Mapping[str, str]) -> str:
    try:
        return expand(text, values)
    except Refusal:
        return ""
