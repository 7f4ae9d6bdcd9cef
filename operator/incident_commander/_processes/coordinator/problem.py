"""Decide whether the problem behind an Incident is ongoing, silenced or recovered. Pure."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any

from incident_commander._facts.intake.correlate import RECURRENCE_WINDOW
from incident_commander._facts.kube import fields
from incident_commander.api.incident import AlertStatus, Incident, Outcome, Phase
from incident_commander.api.names import LABEL_ARCHIVED
from incident_commander.api.paging import PageState, Problem

MIN_RECOVERY_TIME = timedelta(minutes=1)
FLAP_RECOVERY_TIME = RECURRENCE_WINDOW + MIN_RECOVERY_TIME
"""Outlasts the window in which a recurrence rejoins the Incident, so that a flapping workload is one page."""
WEBHOOK_TIMEOUT = timedelta(minutes=15)
"""How long after an Incident ends the webhook alone is trusted to report that unsilenced alerts resolved."""
_UNFIXED = (Outcome.RECOMMENDED, Outcome.REJECTED, Outcome.ROLLED_BACK)
_OPEN_PAGES = tuple(state for state in PageState if state.is_open)


@dataclass(frozen=True, slots=True)
class Recovery:
    """Evidence that a problem is gone."""

    message: str
    may_flap: bool = True
    """False if the target was deleted or runs a new revision, so that another failure would be a new outage."""


def problem_interest(body: Mapping[str, Any]) -> object:
    """Return the fields whose change requires a new check, or None if the Incident is not monitored."""
    phase, outcome = fields.text(body, "status", "phase"), fields.text(body, "status", "outcome")
    finished = phase == Phase.RESOLVED or (phase == Phase.CLOSED and outcome not in _UNFIXED)
    if not phase or finished or LABEL_ARCHIVED in fields.strings(body, "metadata", "labels"):
        return None
    firing = [alert for alert in fields.items(body, "spec", "alerts") if alert.get("status") == AlertStatus.FIRING]
    return [fields.text(body, "status", "finishedAt"), max((fields.text(a, "startsAt") for a in firing), default="")]


def has_open_page(body: Mapping[str, Any]) -> bool:
    """Return True if a destination still waits for the recovery of the Incident (as JSON)."""
    if problem_interest(body) is None or fields.text(body, "status", "problem", "recoveredAt"):
        return False
    return any(
        fields.text(delivery, "page") in _OPEN_PAGES for delivery in fields.mapping(body, "status", "told").values()
    )


def reset_on_recurrence(problem: Problem, incident: Incident, now: datetime) -> Problem:
    """Discard a recovery if the Incident was reopened or an alert has started since."""
    if problem.healthy_since is None:
        return problem
    finished = incident.status.finished_at if incident.status.phase.terminal else None
    starts = [alert.starts_at for alert in incident.spec.alerts if alert.status is AlertStatus.FIRING]
    if finished is not None and max([finished, *starts]) <= problem.healthy_since:
        return problem
    resumed = now if problem.recovered_at is not None else problem.resumed_at
    return problem.model_copy(
        update={"healthy_since": None, "recovered_at": None, "resumed_at": resumed, "message": ""}
    )


def apply_silences(problem: Problem, incident: Incident, states: Mapping[str, bool] | None, now: datetime) -> Problem:
    """Record whether all of the Incident's firing alerts are silenced in Alertmanager.

    ``states`` maps each fingerprint to whether it is silenced. If it is None, no alert is treated as silenced, so
    paging continues.
    """
    firing = [alert.fingerprint for alert in incident.spec.alerts if alert.status is AlertStatus.FIRING]
    silenced = [states[key] for key in firing if key in states] if states is not None else [False]
    if not silenced or all(silenced) == (problem.silenced_since is not None):
        return problem
    update = {"silenced_since": now} if all(silenced) else {"silenced_since": None, "resumed_at": now}
    return problem.model_copy(update=update)


def is_still_firing(problem: Problem, incident: Incident, states: Mapping[str, bool] | None, now: datetime) -> bool:
    """Return True if an alert can be assumed to be firing without querying Prometheus or the target.

    That holds while Alertmanager lists it in ``states``, or while a webhook is still expected to report its end.
    """
    firing = {alert.fingerprint for alert in incident.spec.alerts if alert.status is AlertStatus.FIRING}
    if states is None or not firing:
        return False
    expects_webhook = problem.silenced_since is None and now - (incident.status.finished_at or now) < WEBHOOK_TIMEOUT
    return expects_webhook or any(key in states for key in firing)


def apply_recovery(problem: Problem, recovery: Recovery | None, now: datetime) -> Problem:
    """Record one health check. ``recovery`` is None if the problem is ongoing or could not be measured."""
    if recovery is None:
        return problem.model_copy(update={"healthy_since": None, "message": ""})
    since = problem.healthy_since or now
    recovered = now if now - since >= (FLAP_RECOVERY_TIME if recovery.may_flap else MIN_RECOVERY_TIME) else None
    return problem.model_copy(update={"healthy_since": since, "recovered_at": recovered, "message": recovery.message})
