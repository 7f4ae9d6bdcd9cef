"""The vote derived from dry-run results and the availability of verification checks. Pure."""

import enum
from collections.abc import Sequence
from dataclasses import dataclass

from incident_agents._voters.agent import Ballot
from incident_agents._voters.wording import format_duration
from incident_commander._facts.kube.ownership import Objects
from incident_commander._facts.workloads.health import assess_workload_health
from incident_commander._fixes.guards.guard import GuardVerdict
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName, Plan, Risk, Verb
from incident_commander.api.reasons import VoteReason
from incident_commander.api.statement import Decision, Measurement


class DryRunOutcome(enum.StrEnum):
    """The outcome of one step's server-side dry run."""

    PASSED = "Passed"
    REFUSED = "Refused"
    """Validation or an admission policy denied the request."""
    CHANGED = "Changed"
    """The object has changed since planning."""
    UNKNOWN = "Unknown"
    """There was no usable response, or the agent lacks permission."""
    CLIENT_DENIED = "ClientDenied"
    """Admission control denies even an empty patch, and the plan is delivered as a pull request."""


@dataclass(frozen=True, slots=True)
class DryRun:
    """The outcome for one step."""

    step: str
    outcome: DryRunOutcome
    message: str = ""


@dataclass(frozen=True, slots=True)
class CheckAvailability:
    """The state of each verification check: None if unused, empty if working, otherwise an error message.

    ``no_data`` describes checks that work but currently return no data.
    """

    health: str | None = None
    alerts: str | None = None
    queries: str | None = None
    no_data: str = ""

    def problems(self) -> list[str]:
        """Return a message for each check that is unavailable."""
        named = {"workload health": self.health, "the alert": self.alerts, "PromQL checks": self.queries}
        return [f"{name}: {problem}" for name, problem in named.items() if problem]

    def has_checks(self) -> bool:
        """Return True if the plan uses at least one check."""
        return any(value is not None for value in (self.health, self.alerts, self.queries))


def vote(
    plan: Plan, tries: Sequence[DryRun], instruments: CheckAvailability, refused: GuardVerdict | None = None
) -> Ballot:
    """Vote from the dry runs, the available checks and ``refused``, the guard denial if there is one.

    Changed and denied steps take precedence, then plans that cannot be undone or verified, then unknown results.
    """
    measurability = describe_measurement(plan, instruments)
    refusals = {DryRunOutcome.CHANGED: VoteReason.TARGET_CHANGED, DryRunOutcome.REFUSED: VoteReason.DRY_RUN_REFUSED}
    for outcome, reason in refusals.items():
        if failed := [t for t in tries if t.outcome is outcome]:
            return Ballot(Decision.REJECT, reason, _format_dry_runs(failed))
    if refused is not None:
        message = f"guard {refused.guard} blocks the dry run: {refused.message}"
        return Ballot(Decision.REJECT, refused.reason, message)
    writing = [step for step in plan.steps if step.verb is not Verb.NONE]
    if irreversible := [s for s in writing if s.risk is Risk.HIGH and not s.undo.possible]:
        message = "; ".join(f"step {s.name} is high risk and cannot be undone: {s.undo.reason}" for s in irreversible)
        return Ballot(Decision.REJECT, VoteReason.NOT_UNDOABLE, message)
    if not measurability.measurable:
        return Ballot(Decision.REJECT, VoteReason.NOT_MEASURABLE, measurability.message)
    if instruments.no_data:
        return Ballot(Decision.ABSTAIN, VoteReason.NOT_MEASURABLE, instruments.no_data)
    if unknown := [t for t in tries if t.outcome is DryRunOutcome.UNKNOWN]:
        return Ballot(Decision.ABSTAIN, VoteReason.DRY_RUN_UNKNOWN, _format_dry_runs(unknown))
    undo = "all steps can be undone" if all(s.undo.possible for s in plan.steps) else "not every step can be undone"
    is_denied = any(t.outcome is DryRunOutcome.CLIENT_DENIED for t in tries)
    result = "was denied only as a direct write, which a pull request does not need" if is_denied else "passed"
    result = "is left to the approver" if plan.is_delegated else result
    message = f"the dry run {result}; {undo}; {measurability.message}"
    return Ballot(Decision.APPROVE, VoteReason.DRY_RUN_PASSED, message)


def describe_measurement(plan: Plan, instruments: CheckAvailability) -> Measurement:
    """Describe how the plan will be verified and whether that is possible now.

    Every check must work, because one unavailable check makes the verdict Inconclusive at best.
    """
    if not instruments.has_checks():
        if plan.steps[-1].action is ActionName.ESCALATE:
            return Measurement(measurable=True, message="the plan only contains the failure and then escalates")
        return Measurement(measurable=False, message="the plan defines no verification checks")
    if problems := instruments.problems():
        return Measurement(measurable=False, message="; ".join(problems)[:1024])
    checks = plan.verification
    used_checks = {
        "workload health": instruments.health is not None,
        "the alert": instruments.alerts is not None,
        f"{len(checks.promql)} PromQL checks": instruments.queries is not None,
    }
    names = ", ".join(name for name, used in used_checks.items() if used)
    window, settle = format_duration(checks.window_seconds), format_duration(checks.settle_seconds)
    return Measurement(measurable=True, message=f"measured for {window} (the first {settle} to settle) by {names}")


def explain_unknown_health(target: TargetRef, objects: Objects) -> str:
    """Return why health cannot be used for verification, or an empty string. A starting workload is acceptable."""
    health = assess_workload_health(target, objects)
    unknown = health.reason in ("KindNotJudged", "NotObserved", "PodsNotObserved")
    return f"{health.reason}: {health.message}" if unknown else ""


def _format_dry_runs(dry_runs: Sequence[DryRun]) -> str:
    return "; ".join(f"step {run.step}: {run.message}" for run in dry_runs)
