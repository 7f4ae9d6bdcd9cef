"""Explain a row of the verdict table with the measurements that it rests on."""

from collections.abc import Iterable

from incident_commander._core.tables.verdict.table import Rule
from incident_commander._facts.workloads.health.course import RolloutProgress
from incident_commander._facts.workloads.health.custom import CANARY_RETAINED
from incident_commander._fixes.verification.observation import ALERT_RESOLVED, WORKLOAD_HEALTHY, Observation
from incident_commander._fixes.verification.outage.follow_up import Findings
from incident_commander._fixes.verification.outage.signals import Signal, read_checks
from incident_commander.api.incident import Check, CheckResult
from incident_commander.api.stored_text import format_checks

IDLE = "the workload was scaled to zero, so its health is unknown until a pod starts"
_TEMPLATES = {
    Rule.REVERTED_PART: "{failed}; {remainder}",
    Rule.REPLACED: "{overwritten}",
    Rule.OVERWRITTEN: "{overwritten}",
    Rule.IDLE: IDLE,
    Rule.FAILING_RELEASE: "{overwritten}",
    Rule.NEW_FAILURE: "{overtaken:.400} ({failure})",
    Rule.OVERTAKEN: "{overtaken:.400} ({failure})",
    Rule.NO_CREDIT: "the service has recovered, but {credited}",
    Rule.NO_CREDIT_WITH_FINDING: "the service has recovered, but {credited}. The diagnosis notes: {finding:.400}",
    Rule.UNCONTAINED: "the service has recovered, but {credited}",
    Rule.SUPERSEDED: "the service has recovered, but {credited}",
    Rule.ARRIVING: "{arriving}: {failed}",
    Rule.RELAPSED: "the workload recovered after the change, then failed again ({failed}); {relapse}",
    Rule.DOUBT: "{doubt}",
    Rule.UNLOADED: "{unloaded}",
    Rule.SIDE_FINDING: "{passed:.600}. However, the diagnosis notes: {finding}",
    Rule.FINDING: "requests show no failure, but {finding}",
    Rule.UNCONFIRMED: "{objection}",
    Rule.CAUSE_REMAINS: "{objection}",
    Rule.VERIFIED: "{passed}",
}


def explain_verdict(rule: Rule, observation: Observation, findings: Findings) -> str:
    """Return the verdict's message."""
    failed, objection = _format(observation, CheckResult.FAIL), findings.objection
    doubt = _describe_doubt(observation)
    is_untested = observation.progress is RolloutProgress.UNTESTED
    return _TEMPLATES.get(rule, "{problem}").format(
        failed=failed,
        passed=_format(observation, CheckResult.PASS),
        problem=failed or doubt,
        failure=observation.new_failure.message if observation.new_failure else failed or doubt,
        doubt=doubt,
        remainder="the running pods are healthy, but new pods may fail"
        if observation.result(WORKLOAD_HEALTHY) is CheckResult.PASS
        else "the other steps are still applied",
        overwritten=observation.changed_since,
        overtaken=IDLE if observation.scaled_to_zero else observation.owners.failure.message,
        credited=IDLE if observation.scaled_to_zero else observation.owners.recovery.message,
        arriving="the failing pods have not started with the change"
        if is_untested
        else "the rollout is still in progress",
        unloaded=observation.untested_readers,
        relapse=_describe_relapse(findings),
        finding=objection and objection.message,
        objection=format_checks([objection] if objection else []),
    )


def describe_gain(checks: Iterable[Check]) -> str:
    """Describe a failed fix that improved something. It has only helped if no alert's series contradicts that."""
    if read_checks(checks) & (Signal.SYMPTOM_UNCHANGED | Signal.SYMPTOM_WORSE):
        return "shows some signs of improvement, but a symptom is no better than before"
    return "helped, but the service has not fully recovered"


def _format(observation: Observation, result: CheckResult) -> str:
    return format_checks(check for check in observation.checks if check.result is result)


def _describe_doubt(observation: Observation) -> str:
    """Describe the most serious doubt. A measured gain comes first, because an undo would lose it."""

    def describe(signals: Signal) -> str:
        return format_checks(check for check in observation.checks if read_checks([check]) & signals)

    failure = observation.new_failure
    if harm := describe(Signal.DEGRADED | Signal.UNSETTLED) or (failure and failure.is_overdue and failure.message):
        return harm
    unknown = _format(observation, CheckResult.INCONCLUSIVE)
    if ALERT_RESOLVED in observation.failing and not describe(Signal.SYMPTOM_UNKNOWN):
        is_healthy = observation.result(WORKLOAD_HEALTHY) is CheckResult.PASS
        state = "the workload is healthy" if is_healthy else "the workload has not failed since the fix"
        alert = next(check.message for check in observation.checks if check.name == ALERT_RESOLVED)
        note = "".join(f" ({check.message})" for check in observation.checks if check.reason == CANARY_RETAINED)
        return "; ".join(filter(None, [f"{state}, but {alert}{note}", "" if note else unknown]))
    gains = (
        c.message for c in observation.checks if read_checks([c]) & (Signal.SYMPTOM_RECOVERED | Signal.REQUESTS_BETTER)
    )
    if unknown and (gain := next(gains, "")):
        return f"{gain}, but {unknown}"
    return unknown or "no checks were available to verify the fix"


def _describe_relapse(findings: Findings) -> str:
    causes = findings.checks[:1]
    is_gone = all(check.result is CheckResult.PASS for check in causes)
    return "; ".join(filter(None, [*(check.message for check in causes), findings.new_cause if is_gone else ""]))
