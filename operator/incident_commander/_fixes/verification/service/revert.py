"""Build the checks for a write that no Incident's plan describes, as `kubectl incident revert` makes it. Pure."""

from incident_commander._facts.metrics.service.comparison import Trend, compare_pods, compare_service
from incident_commander._facts.metrics.service.history import ServiceHistory
from incident_commander._facts.metrics.symptoms.recovery import Course
from incident_commander._facts.workloads.health.crashing import FAILURE_GRACE_PERIOD
from incident_commander._fixes.verification.observation import WORKLOAD_HEALTHY, Observation
from incident_commander._fixes.verification.service.harm import Change, ServiceReason, check_service, measure_latest
from incident_commander._fixes.verification.service.served import Signals, check_served, is_outage_lasting
from incident_commander._fixes.verification.symptom import build_check
from incident_commander.api.effect import ServiceMeasure
from incident_commander.api.incident import Check, CheckResult


def observe_revert(
    history: ServiceHistory, change: Change, usual: ServiceMeasure | None, *, was_alerting: bool
) -> Observation:
    """Check a workload's pods and requests. The first check is the one that shows a recovery best."""
    pods, before, latest = history.target.pods, change.pods_before, measure_latest(history)
    message = f"{latest.target.name} has {pods.updated_serving} of {pods.desired} pods serving"
    message += f" ({before.updated_serving if before else 0} before)"
    message += f", and its newest pods fail ({pods.failure})" if pods.failure else ""
    has_crashed_again = bool(before and before.seconds_until_crash and pods.seconds_until_crash)
    message += f", and a pod has crashed again after {pods.seconds_until_crash} s" if has_crashed_again else ""
    is_failing = has_crashed_again or pods.failure or pods.updated_serving < pods.desired
    checks = [
        Check(name=WORKLOAD_HEALTHY, result=CheckResult.FAIL if is_failing else CheckResult.PASS, message=message)
    ]
    # A re-created workload was missing, which is a failure too.
    checks.append(check_served(history, change, Signals(was_alerting=was_alerting or before is None, usual=usual)))
    if service := check_service(history, change):
        checks.append(service)
        remainder, is_better = compare_service(usual or latest, latest), service.reason == ServiceReason.BETTER
        if remainder.select(Trend.WORSE):
            message = f"compared with the time before the outage, {remainder.message}"
            checks.insert(0, build_check(Course.BETTER if is_better else Course.UNCHANGED, message))
        elif is_better:
            checks.insert(0, build_check(Course.RECOVERED, service.message))
    has_lost_pods = before is not None and compare_pods(before, pods) is Trend.WORSE
    has_failed = has_lost_pods and history.now >= change.began_at + FAILURE_GRACE_PERIOD
    return Observation(tuple(checks), has_failed or is_outage_lasting(history, change, ()), service=latest)
