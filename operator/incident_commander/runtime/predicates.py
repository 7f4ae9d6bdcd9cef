"""Which changes of an Incident concern whom. Pure.

Every agent sees every change of every Incident, and most of them are other agents' words. A component is only
woken when the part of the Incident changed that it decides on; the queue's timers and the periodic look cover
what time alone brings.
"""

from __future__ import annotations

import hashlib
import json
from collections import OrderedDict
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Any

from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Outcome, Phase, StepOutcome
from incident_commander.api.names import GROUP, LABEL_ARCHIVED, LABEL_RESTORED, statement_annotation, vote_annotation
from incident_commander.api.reasons import Reason
from incident_commander.evidence import fields
from incident_commander.guards.past_attempts import NOT_WRITTEN
from incident_commander.intake.omitted import ANNOTATION_OMITTED
from incident_commander.verification.cause import CAUSE_GONE

Interest = Callable[[Mapping[str, Any]], object]
"""The part of an Incident (as JSON) that a component decides on; None: nothing to do for it now."""


@dataclass(frozen=True, slots=True)
class Spoken:
    """What an agent decides on, and which of its own words stand there: that one is gone is news, one more is not."""

    about: object
    own: frozenset[str]


_REMEMBERED = 20_000


def coordinator_interest(body: Mapping[str, Any]) -> object:
    """Spec, what agents wrote, and what the executor wrote; its own writes bring their own requeue.

    Of the alerts only whether all are over: in a storm they change several times a second.
    """
    status = body.get("status") or {}
    phase = status.get("phase")
    asked = bool((body.get("spec") or {}).get("undo")) or _may_heal(body) or _claimed(body)
    back = _may_come_back(body)
    if _terminal(phase) and not asked and back is None:
        return None
    spec = {key: value for key, value in (body.get("spec") or {}).items() if key not in ("alerts", "omittedAlerts")}
    said = {key: value for key, value in _annotations(body, "").items() if key != ANNOTATION_OMITTED}
    deleted = bool((body.get("metadata") or {}).get("deletionTimestamp"))
    return [spec, _over(body), said, status.get("execution"), phase, deleted, back]


def executor_interest(body: Mapping[str, Any]) -> object:
    """The phase, the round that it rests on, and its own journal."""
    status = body.get("status") or {}
    phase = status.get("phase")
    attempts = (status.get("execution") or {}).get("attempts")
    if phase not in (Phase.EXECUTING, Phase.ROLLING_BACK) and not (_terminal(phase) and attempts):
        return None
    consensus = status.get("consensus") or {}
    return [phase, consensus.get("round"), consensus.get("planDigest"), attempts, (body.get("spec") or {}).get("undo")]


def execution_interest(body: Mapping[str, Any]) -> object:
    """What the executor carries out."""
    return executor_interest(body) if (body.get("status") or {}).get("phase") == Phase.EXECUTING else None


def undo_interest(body: Mapping[str, Any]) -> object:
    """What it takes back. Most Incidents that ended are settled, and cost nothing any more."""
    status = body.get("status") or {}
    if status.get("phase") == Phase.EXECUTING or (_terminal(status.get("phase")) and _settled(status)):
        return None
    return executor_interest(body)


def _settled(status: Mapping[str, Any]) -> bool:
    """Whether nothing is left of the last attempt that nobody follows."""
    attempts = (status.get("execution") or {}).get("attempts") or [{}]
    outcome = attempts[-1].get("outcome")
    given_up = any(
        found.get("type") == ConditionType.RESOLVED and found.get("reason") == Reason.UNDO_FAILED
        for found in status.get("conditions") or []
    )
    return outcome not in (StepOutcome.INTENDED, StepOutcome.UNDOING) and not (
        given_up and outcome == StepOutcome.APPLIED
    )


def agent_interest(agent: str, role: str, speaks_in: Collection[Phase]) -> Interest:
    """What an agent decides on: the round, and whether it has spoken; resolution also hears the diagnosis.

    One more alert of a name that fires already is no reason to gather evidence anew.
    """
    own = (statement_annotation(agent), vote_annotation(agent))

    def interest(body: Mapping[str, Any]) -> object:
        status = body.get("status") or {}
        phase = status.get("phase")
        if phase != Phase.VOTING and phase not in speaks_in:
            return None
        if phase == Phase.VERIFYING and not _asked_for_cause(status):
            return None
        consensus = status.get("consensus") or {}
        hears = role == "resolution" and phase == Phase.DIAGNOSING
        written = _annotations(body, "-statement") if hears else {}
        written.pop(own[0], None)
        annotations = (body.get("metadata") or {}).get("annotations") or {}
        voting = [consensus.get("round"), consensus.get("planDigest")] if phase == Phase.VOTING else []
        about = [phase, status.get("planningSerial"), voting, written, _kinds_of_alerts(body)]
        return Spoken(about, frozenset(key for key in own if key in annotations))

    return interest


class Memory:
    """What each Incident looked like to one component when it was last woken. Forgets the longest unseen."""

    def __init__(self, interest: Interest, remembered: int = _REMEMBERED) -> None:
        self._interest = interest
        self._limit = remembered
        self._seen: OrderedDict[str, tuple[str, frozenset[str]]] = OrderedDict()

    def concerned(self, body: Mapping[str, Any]) -> bool:
        """Whether there is anything to do for the component, as far as can be seen."""
        return self._found(body) is not None

    def news(self, body: Mapping[str, Any]) -> bool:
        """Whether the component should look at this Incident; remembers that it was told."""
        uid = str((body.get("metadata") or {}).get("uid"))
        found = self._found(body)
        if found is None:
            self.forget(body)
            return False
        found, own = (found.about, found.own) if isinstance(found, Spoken) else (found, frozenset())
        mark = hashlib.sha1(json.dumps(found, sort_keys=True, default=str).encode(), usedforsecurity=False).hexdigest()
        known = self._seen.pop(uid, None)
        self._seen[uid] = (mark, own)
        while len(self._seen) > self._limit:
            self._seen.popitem(last=False)
        return known is None or known[0] != mark or not known[1] <= own

    def forget(self, body: Mapping[str, Any]) -> None:
        """Whatever is seen of this Incident next is news."""
        self._seen.pop(str((body.get("metadata") or {}).get("uid")), None)

    def _found(self, body: Mapping[str, Any]) -> object:
        """What the component decides on. Of a restored Incident nobody does."""
        restored = LABEL_RESTORED in ((body.get("metadata") or {}).get("labels") or {})
        return None if restored else self._interest(body)


def _annotations(body: Mapping[str, Any], suffix: str) -> dict[str, Any]:
    found = (body.get("metadata") or {}).get("annotations") or {}
    return {key: value for key, value in found.items() if key.startswith(f"{GROUP}/") and key.endswith(suffix)}


def _alerts(body: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    return (body.get("spec") or {}).get("alerts") or []


def _over(body: Mapping[str, Any]) -> bool:
    alerts = _alerts(body)
    recovered = bool(fields.text(body, "status", "problem", "recoveredAt"))
    return bool(alerts) and (recovered or all(alert.get("status") == "resolved" for alert in alerts))


def _may_heal(body: Mapping[str, Any]) -> bool:
    """Whether people were called, nothing was done, and the alerts are over by now, but not for long."""
    status, labels = body.get("status") or {}, (body.get("metadata") or {}).get("labels") or {}
    acted = any(one.get("outcome") not in NOT_WRITTEN for one in fields.items(status, "execution", "attempts"))
    return status.get("phase") == Phase.ESCALATED and not acted and _over(body) and LABEL_ARCHIVED not in labels


def _may_come_back(body: Mapping[str, Any]) -> str | None:
    """When the last alert began that fires anew though people have the Incident, in which nothing was done."""
    status = body.get("status") or {}
    with_people = status.get("phase") == Phase.ESCALATED or status.get("outcome") == Outcome.RECOMMENDED
    ended = fields.moment(status, "finishedAt")
    if not with_people or ended is None or (status.get("execution") or {}).get("attempts"):
        return None
    begun = (fields.moment(alert, "startsAt") for alert in _alerts(body) if alert.get("status") != "resolved")
    return max((at.isoformat() for at in begun if at is not None and at > ended), default=None)


def _claimed(body: Mapping[str, Any]) -> bool:
    """Whether somebody has taken it over, or had: by that people also say that they see to what was handed to them."""
    conditions = (body.get("status") or {}).get("conditions") or []
    noted = any(found.get("type") == ConditionType.CLAIMED and found.get("status") == "True" for found in conditions)
    return noted or bool((body.get("spec") or {}).get("claim"))


def _asked_for_cause(status: Mapping[str, Any]) -> bool:
    checks = (status.get("verification") or {}).get("checks") or []
    return any(check.get("name") == CAUSE_GONE for check in checks)


def _kinds_of_alerts(body: Mapping[str, Any]) -> list[list[str]]:
    found = {((a.get("labels") or {}).get("alertname", ""), a.get("status", "")) for a in _alerts(body)}
    return [list(one) for one in sorted(found)]


def _terminal(phase: object) -> bool:
    return phase in (Phase.RESOLVED, Phase.ESCALATED, Phase.CLOSED)
