"""Follow a predicted Incident: close it when the risk passes, and plan again when a change becomes worthwhile."""

import math

from incident_commander._facts.collect.release_growth import is_release_suspected
from incident_commander._facts.forecasting.result import Status
from incident_commander._facts.forecasting.runway import Runway
from incident_commander._fixes.planning.prevention import (
    allows_prevention,
    find_obstacle,
    may_restart_automatically,
    size_prevention,
)
from incident_commander._fixes.planning.preventive_revert import GROWING_RELEASE, is_preventive_revert
from incident_commander._processes.coordinator.phases.again import reopen_incident
from incident_commander._processes.coordinator.phases.execution import nothing_written
from incident_commander._processes.coordinator.phases.vote import await_approval, close_certified_round, discard_round
from incident_commander._processes.coordinator.relations.roots import has_only_early_warnings
from incident_commander._processes.coordinator.transition import Draft, Transition
from incident_commander._processes.coordinator.view import TargetState, View
from incident_commander.api.causes import Cause
from incident_commander.api.conditions import ConditionType
from incident_commander.api.incident import Incident, Outcome, Phase, RoundDecision
from incident_commander.api.plan import ActionName
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Forecast

_MIN_POLL_SECONDS, _MAX_POLL_SECONDS = 30.0, 300.0
_MIN_PREVENTION_POLL_SECONDS = 5.0
"""A fast leak leaves less than a minute between the restart threshold and the OOM kill."""
_MIN_REOPEN_SECONDS = 15.0
_POLLS_PER_RUNWAY = 20
_MAX_PLANNING_SERIAL = 8
"""Stops reopening if the agents keep disagreeing with the coordinator's forecast."""
_MAX_RELEASE_SERIAL = 4
"""Reopening to name a release stops earlier, which leaves attempts for the restart."""
_DECLINED_ROUNDS = {Outcome.REJECTED: RoundDecision.REJECTED, Outcome.EXPIRED: RoundDecision.EXPIRED}


def is_forecast_followed(incident: Incident) -> bool:
    """Return True if the next decision depends on a fresh forecast."""
    spec, status = incident.spec, incident.status
    if spec.prediction is None or not nothing_written(incident):
        return False
    predicted = spec.is_forecast_only or status.cause == Cause.EXHAUSTION_PREDICTED
    if status.phase is Phase.ESCALATED and status.cause == Cause.UNKNOWN and has_only_early_warnings(incident):
        return True  # A trend alert can fire before there are enough samples for a forecast.
    is_unreverted = status.outcome in (Outcome.REJECTED, Outcome.RECOMMENDED) and is_preventive_revert(status.plan)
    has_recovered = status.problem is not None and status.problem.recovered_at is not None
    waiting = status.phase in (Phase.PLANNING, Phase.AWAITING_APPROVAL, Phase.ESCALATED)
    return status.phase is Phase.DIAGNOSING or (predicted and waiting) or (is_unreverted and not has_recovered)


def needs_release_growth(incident: Incident, runway: Runway | None) -> bool:
    """Return True if the comparison with the previous release is about to be stored, or could reopen the Incident."""
    is_warning = runway is not None and any(series.prediction.status is Status.WARNING for series in runway.series)
    return incident.status.phase is Phase.DIAGNOSING or (is_warning and _may_name_release(incident))


def follow_forecast(view: View, draft: Draft) -> Transition | None:
    """Return the transition that the forecast calls for, or None. An Incident with alerts closes when they resolve."""
    runway, spec, status = view.runway, view.incident.spec, view.incident.status
    if runway is None:
        return None
    if status.phase is Phase.CLOSED:
        # The revert was rejected or is left to git. That outcome stays unless a restart is allowed and due.
        allows_restart = view.policy is not None and ActionName.RESTART_ROLLOUT in view.policy.spec.actions
        return _follow_finished(view, draft, runway) if allows_restart else draft.build(_MAX_POLL_SECONDS)
    if view.superseded_by and spec.claim is None and spec.approval is None:
        message = f"continued in Incident {view.superseded_by}, which an alert opened for the same resource"
        return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.SUPERSEDED, message, resolved=False).build()
    if view.overtaken_by and spec.claim is None and spec.approval is None:
        message = f"continued in Incident {view.overtaken_by}, because the container reaches another limit first"
        return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.SUPERSEDED, message, resolved=False).build()
    forecast = runway.to_forecast()
    if spec.is_forecast_only and runway.has_passed:
        message = f"{forecast.message}; nothing was changed"
        return draft.end(Phase.CLOSED, Outcome.SELF_HEALED, Reason.RISK_PASSED, message, resolved=True).build()
    if status.phase is not Phase.ESCALATED:
        return None
    if spec.is_forecast_only and view.target in (TargetState.MISSING, TargetState.REPLACED):
        message = "the target was deleted; nothing was changed"
        return draft.end(Phase.CLOSED, Outcome.INCONCLUSIVE, Reason.TARGET_DELETED, message, resolved=False).build()
    return _follow_finished(view, draft, runway)


def await_preventive_approval(view: View) -> Transition:
    """Wait for a user's decision, but withdraw an undecided revert when an automatic restart becomes due."""
    incident, runway, step = view.incident, view.runway, await_approval(view)
    is_undecided = step.status.phase is Phase.AWAITING_APPROVAL and is_preventive_revert(incident.status.plan)
    may_restart = may_restart_automatically(incident, view.policy, view.target_object)
    if runway is None or not (is_undecided and may_restart and _may_plan_again(view)):
        return step
    if find_obstacle(size_prevention(runway), view.policy):
        return step.requeue_within(_compute_poll_seconds(view, runway.to_forecast()))
    message = "the revert was not approved before a restart became due"
    draft = Draft(incident, view.now).set(consensus=discard_round(view, message), approval=None)
    draft.condition(ConditionType.APPROVED, False, Reason.PLAN_STALE, message)
    return reopen_incident(view, draft.record(Reason.PLAN_STALE, message, warning=True), message)


def _follow_finished(view: View, draft: Draft, runway: Runway) -> Transition:
    """Reopen the Incident if a change has become due or a release can now be named. Otherwise poll again."""
    status = view.incident.status
    has_new_samples = (view.now - (status.finished_at or view.now)).total_seconds() >= _MIN_REOPEN_SECONDS
    if _may_plan_again(view) and has_new_samples and not find_obstacle(size_prevention(runway), view.policy):
        if (
            _is_revert_declined(view.incident)
            and status.outcome
            and status.consensus.decision is RoundDecision.CERTIFIED
        ):
            draft.set(consensus=close_certified_round(view, _DECLINED_ROUNDS[status.outcome], status.message))
            draft.set(approval=None)
        return reopen_incident(view, draft, "the forecast now justifies a preventive change")
    if has_new_samples and is_release_suspected(view.release_growth):
        return reopen_incident(view, draft, "the comparison with the previous revision now points to the release")
    return draft.build(_compute_poll_seconds(view, runway.to_forecast()))


def _is_revert_declined(incident: Incident) -> bool:
    """Return True if the revert of a release was rejected or not approved in time."""
    return incident.status.outcome in _DECLINED_ROUNDS and is_preventive_revert(incident.status.plan)


def _may_name_release(incident: Incident) -> bool:
    status = incident.status
    return (
        status.phase is Phase.ESCALATED
        and not any(GROWING_RELEASE in top.facts for top in status.hypotheses[:1])
        and incident.spec.claim is None
        and status.planning_serial < _MAX_RELEASE_SERIAL
    )


def _compute_poll_seconds(view: View, forecast: Forecast) -> float:
    """Return the delay until the next forecast, as a fraction of the time until the resource runs out.

    While a preventive change is possible, the earliest estimate is used, or else the stored one, so that a noisy or
    missing sample does not postpone the change.
    """
    if not _may_plan_again(view):
        seconds = (forecast.exhaustion_seconds or math.inf) / _POLLS_PER_RUNWAY
        return min(max(seconds, _MIN_POLL_SECONDS), _MAX_POLL_SECONDS)
    seconds_left = forecast.exhaustion_low_seconds
    if seconds_left is None and (stored := view.incident.status.forecast) and stored.at:
        # Polls are most frequent around the stored exhaustion time, and back off after it.
        seconds_left = abs((stored.exhaustion_seconds or 0) - round((view.now - stored.at).total_seconds()))
    seconds = seconds_left / _POLLS_PER_RUNWAY if seconds_left else _MIN_POLL_SECONDS
    return min(max(seconds, _MIN_PREVENTION_POLL_SECONDS), _MAX_POLL_SECONDS)


def _may_plan_again(view: View) -> bool:
    """Return True if an Incident that was escalated too early for a preventive change may be reopened for one.

    The policy must allow prevention, no user may have claimed the Incident, and the number of retries is limited.
    """
    status = view.incident.status
    was_premature = any(
        find_obstacle(top.facts, view.policy) or top.cause is Cause.UNKNOWN for top in status.hypotheses[:1]
    )
    return (
        (was_premature or _is_revert_declined(view.incident))
        and allows_prevention(view.policy)
        and view.incident.spec.claim is None
        and status.planning_serial < _MAX_PLANNING_SERIAL
    )
