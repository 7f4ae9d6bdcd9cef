"""A parser for the scheduler's FailedScheduling messages ("0/4 nodes are available: ...")."""

import re
from dataclasses import dataclass

from incident_commander.api.causes import Cause

CORDONED = "node.kubernetes.io/unschedulable"
_CONTROL_PLANE_TAINTS = ("node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master")
"""Taints that exclude ordinary pods by design. They are reported only if there is no other reason."""

TAINT = re.compile(r"taints? \{(?P<taint>[^}]*)\}")
MISSING_CLAIM = re.compile(r'persistentvolumeclaim "(?P<claim>[^"]{1,253})" (?:not found|is being deleted)')
_POST_FILTER = re.compile(r"preemption:|no new claims to deallocate")
"""The start of the PostFilter results, which follow the filter reasons."""
_CLAUSE = re.compile(r"(?:^|[:,.] )(?:(?P<count>\d{1,6}) )?(?P<why>[^,:{]*(?:\{[^}]*\}[^,:{]*)*)")


@dataclass(frozen=True, slots=True)
class Reason:
    """One reason for rejecting nodes. ``nodes`` is their count, or 0 if the reason applies to all nodes."""

    cause: Cause
    nodes: int
    detail: str
    background: bool = False
    taint: str = ""
    """Key of the taint, when there is one."""


def parse(message: str) -> list[Reason]:
    """Return the filter reasons in a scheduler message, ignoring its preemption section."""
    head = _POST_FILTER.split(message[:4000], maxsplit=1)[0]
    if (missing := MISSING_CLAIM.search(head)) is not None:
        return [Reason(Cause.UNSCHEDULABLE_VOLUME, 0, missing[0])]
    reasons = []
    for clause in _CLAUSE.finditer(head.split("nodes are available:", 1)[-1].strip()):
        text, nodes = clause["why"].strip(" ."), int(clause["count"] or 0)
        if text and "nodes are available" not in text and (reason := parse_reason(text, nodes)) is not None:
            reasons.append(reason)
    return reasons


def parse_reason(clause: str, nodes: int) -> Reason | None:
    """Parse one clause of a scheduler message. Return None if it is not recognised."""
    taint = TAINT.search(clause)
    taint_text = taint["taint"] if taint is not None else ""
    cause = _classify_clause(clause, taint_text)
    if cause is None:
        return None
    key = re.split(r"[:=]", taint_text, maxsplit=1)[0].strip()
    return Reason(cause, nodes, clause, taint_text.startswith(_CONTROL_PLANE_TAINTS), key)


def _classify_clause(clause: str, taint: str) -> Cause | None:
    """Map one clause of a FailedScheduling message to a cause."""
    text = clause.lower()
    if taint or "taint" in text:
        return Cause.NODE_CORDONED if taint.startswith(CORDONED) else Cause.UNSCHEDULABLE_TAINT
    if "were unschedulable" in text:
        return Cause.NODE_CORDONED
    if "insufficient" in text or "too many pods" in text:
        return Cause.UNSCHEDULABLE_RESOURCES
    if any(word in text for word in ("volume", "persistentvolumeclaim", "unbound immediate")):
        return Cause.UNSCHEDULABLE_VOLUME
    if any(word in text for word in ("affinity", "selector", "topology spread", "free ports")):
        return Cause.UNSCHEDULABLE_AFFINITY
    return None
