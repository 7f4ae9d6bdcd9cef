"""Whether an Incident needs a human, and the work that remains after a verified fix. Pure."""

import re

from incident_commander._fixes.actions.deployers.overwrites import is_replaced_by_upgrade
from incident_commander._fixes.gitops.wording import describe_git_task
from incident_commander._reporting.formatting.writes import get_written_object
from incident_commander._reporting.history.attempts import is_partial_revert, select_written_steps
from incident_commander._reporting.history.current import is_rollback_forbidden
from incident_commander._reporting.reports.verdicts import (
    get_alerts_end,
    get_applied_attempt,
    get_closure,
    get_outage_end,
    is_mitigated,
)
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, IncidentStatus, Outcome, Phase, StepOutcome, TimelineEntry
from incident_commander.api.names import DNS_LABEL
from incident_commander.api.outcomes import OUTCOMES
from incident_commander.api.paging import MAX_REVERT_COMMANDS
from incident_commander.api.phrases import split_camel_case
from incident_commander.api.plan import ACTION_TRAITS, ActionName
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import MIN_CONFIDENCE

_REVERT_COMMAND = re.compile(rf"kubectl incident revert(?: [0-9a-f]+)+(?: -n {DNS_LABEL})?")
"""A single agent supplies the command, and users paste it into a shell."""


def needs_attention(incident: Incident) -> bool:
    """Return True if the Incident waits for a human. A resolved alert does not end an escalation or a follow-up."""
    status = incident.status
    if find_waiting_page(incident) is not None:
        return True
    if status.phase is Phase.ROLLING_BACK:
        return any(entry.reason == Reason.UNDO_FAILED for entry in status.timeline)
    if not status.phase.terminal:
        is_claimed = incident.spec.claim is not None and status.phase.before_acting
        return is_claimed or status.phase.awaits_user
    if get_closure(incident) is not None:
        return False
    return status.phase is Phase.ESCALATED or _is_left_unfixed(incident) or bool(list_follow_ups(incident))


def find_waiting_page(incident: Incident) -> TimelineEntry | None:
    """Return the entry that paged for a delayed fix, until one is applied, a user is asked or the failure changes."""
    entries = [entry for entry in incident.status.timeline if entry.phase or entry.reason == Reason.FAILURE_CHANGED]
    for entry in reversed(entries):
        if entry.reason == Reason.FIX_OVERDUE or (entry.reason == Reason.CLAIM_BLOCKS_FIX and entry is entries[-1]):
            return entry
        phase = entry.phase
        if entry.reason == Reason.FAILURE_CHANGED or (phase and not phase.awaits_fix):
            break
    return None


def find_page_entry(incident: Incident) -> TimelineEntry | None:
    """Return the timeline entry that set the current phase, or the one that paged for a fix that is still delayed."""
    entries = (entry for entry in reversed(incident.status.timeline) if entry.phase and entry.serial)
    return find_waiting_page(incident) or next(entries, None)


def get_phase_serial(status: IncidentStatus) -> int:
    """Return the serial number of the last timeline entry that has a phase, or 0."""
    return max((entry.serial or 0 for entry in status.timeline if entry.phase), default=0)


def list_revert_commands(incident: Incident) -> list[str]:
    """Return the commands that revert the likely harmful change, unless that is done or forbidden."""
    status = incident.status
    is_tried = any(select_written_steps(a) and not is_partial_revert(a) for a in status.current_attempts)
    if (status.plan and status.plan.cause is Cause.HARMFUL_CHANGE and is_tried) or is_rollback_forbidden(incident):
        return []
    offers = (h.facts for h in status.hypotheses if h.confidence >= MIN_CONFIDENCE and "revertCommand" in h.facts)
    own = [value for name, value in sorted(next(offers, {}).items()) if name.startswith("revertCommand")]
    commands = own or (status.related.revert_commands if status.related else [])
    return list(filter(_REVERT_COMMAND.fullmatch, commands))[:MAX_REVERT_COMMANDS]


def list_follow_ups(incident: Incident) -> list[str]:
    """Return an instruction for each applied change that a human must lift or make permanent."""
    attempt, tasks = get_applied_attempt(incident), []
    for step in attempt.steps if attempt is not None else ():
        if step.outcome is not StepOutcome.APPLIED:
            continue
        traits = ACTION_TRAITS[step.action]
        if traits.follow_up and (step.undo_possible or not traits.is_liftable):
            tasks.append(traits.follow_up.format(get_written_object(step).short_ref))
        if step.helm_release and not is_replaced_by_upgrade(incident):
            tasks.append(f"correct the values of Helm release {step.helm_release}")
    if attempt is not None and (task := describe_git_task(incident, is_brief=True)):
        pause = attempt.active_pause
        tasks.append(f"{task} so that {pause.reconciler.short_ref} resumes" if pause else task)
    return list(dict.fromkeys(tasks))


def describe_interrupted_jobs(incident: Incident, *, is_verified: bool) -> str:
    """Name the Jobs whose unfinished work waits for a user, and the command that resumes them."""
    attempt, plan = get_applied_attempt(incident), incident.status.plan
    if attempt is None or plan is None or not any(step.interrupts_job for step in plan.steps):
        return ""
    suspensions = (step for step in attempt.steps if step.action is ActionName.SUSPEND_JOB)
    if not (jobs := [step.target.short_ref for step in suspensions if step.outcome is StepOutcome.APPLIED]):
        return ""
    subject = f"{jobs[0]} is" if len(jobs) == 1 else f"{len(jobs)} Jobs, including {jobs[0]}, are"
    return (
        f"{subject} still suspended. If the work is safe to repeat from the beginning, resume it with "
        f"`{incident.undo_command}{' --lift' if is_verified else ''}`; otherwise delete the Job"
    )


def _is_left_unfixed(incident: Incident) -> bool:
    """Return True if the Incident ended with no fix in place and the outage continues."""
    alerts, status = incident.spec.alerts, incident.status
    if status.outcome is Outcome.ROLLED_BACK:
        # A user undid the fix, so an earlier verification does not show that the target is healthy now.
        end = get_alerts_end(incident)
        has_resolved_since = end is not None and end >= (status.finished_at or end)
        return not has_resolved_since and (status.problem is None or status.problem.recovered_at is None)
    applies_no_fix = status.outcome is not None and OUTCOMES[status.outcome].applies_no_fix
    return applies_no_fix and bool(alerts or incident.spec.prediction) and get_outage_end(incident) is None


def label_state(incident: Incident) -> str:
    """Return the status that every list and total shows for the Incident."""
    status = incident.status
    if get_closure(incident) is not None:
        return "Closed"
    if status.phase is Phase.RESOLVED and needs_attention(incident):
        return "Needs follow-up"
    if is_mitigated(incident):
        return "Mitigated"
    if status.outcome is Outcome.INCONCLUSIVE and status.phase is Phase.ESCALATED:
        return "Fix unverified"
    if status.outcome is not None:
        return OUTCOMES[status.outcome].label
    return "Undoing fix" if status.phase is Phase.ROLLING_BACK else split_camel_case(status.phase)
