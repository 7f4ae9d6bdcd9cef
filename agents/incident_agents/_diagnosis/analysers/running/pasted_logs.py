"""Analysis of pasted logs from containers whose state is unknown.

A user pastes a log because something is wrong, so known fatal errors are reported even if the log continues.
"""

from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.custom_resources.reconcile_errors import build_logged_resource
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.exit_reason import ExitReason, exit_reason
from incident_agents._diagnosis.symptoms.known_errors import KnownError
from incident_agents._diagnosis.symptoms.store_errors import CAUSES, ERRORS
from incident_agents._diagnosis.topology.stores import detect_datastore
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.errors import is_below_warning, is_kubernetes_event
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN

_MIN_RECOVERY_TIME = timedelta(hours=1)
_MAX_QUOTE_LENGTH = 200
"""Maximum length of the log excerpt in a summary."""
_REJECTED_CLIENT_ADVICE = (
    "Find the client by the user and address in this log, and check the credentials that it sends."
)


def check_pasted_logs(case: Case) -> Iterator[Finding]:
    """Yield a finding for each pasted log with a known error.

    If a controller's log names the object being reconciled, the finding is about that object.
    """
    for workload in case.workloads if case.evidence.pasted else ():
        for pod in workload.active_pods:
            for container in pods.containers(pod):
                if fields.mapping(container.status, "state"):
                    continue
                reason = exit_reason(case, pod, container.name, _MAX_QUOTE_LENGTH)
                error = reason.error if reason is not None else None
                if reason is None or error is None or _has_recovered(case, workload, error):
                    continue
                if error.everyday and reason.known_error and is_kubernetes_event(reason.known_error.match.string):
                    continue  # The generic remedies assume that the application logged the line.
                if error.quiet or not is_below_warning(reason.citation.value):
                    yield _build_finding(workload, pod, container.name, reason, error)


def _has_recovered(case: Case, workload: Workload, error: KnownError) -> bool:
    """Return True if the error is routine and the log continues for a long time without repeating it."""
    logs = case.listen_to(workload) if error.everyday else ()
    quiet_periods = [
        parsed_log.get_time_after(remark.last)
        for parsed_log in logs
        for remark in parsed_log.find_matching_groups(error.phrases)
    ]
    return min(quiet_periods, default=timedelta(0)) > _MIN_RECOVERY_TIME


def _rejects_login(workload: Workload, line: str) -> bool:
    """Return True if a datastore logs that a client failed to authenticate."""
    kind = detect_datastore(workload)
    return any(
        e.kind == kind and e.cause is Cause.DATABASE_CREDENTIALS_INVALID and e.phrases.match(line) for e in ERRORS
    )


def _build_finding(workload: Workload, pod: Object, container: str, reason: ExitReason, error: KnownError) -> Finding:
    """Build the finding for a known error in a pasted log."""
    is_database_error = error.everyday and error.cause in CAUSES.values()  # covered by the database analysers
    cause = Cause.APPLICATION_ERROR if error.cause in (None, Cause.BAD_COMMAND) or is_database_error else error.cause
    facts = {**reason.advice, "resource": error.resource, "key": reason.captured_name}
    summary = Summary(f"container {container} logs", f"{reason.excerpt}{reason.meaning}")
    if _rejects_login(workload, reason.citation.value):
        summary = Summary(f"container {container} rejects a client's login", reason.excerpt)
        facts = {"remedy": _REJECTED_CLIENT_ADVICE} if error.everyday else facts
    finding = build_workload_finding(
        cause,
        workload,
        [pod],
        container,
        confidence=estimate(Basis.INTERPRETED, gaps=not reason.settled),
        summary=summary,
        evidence=[reason.citation],
        facts={fact: value for fact, value in facts.items() if fact in KNOWN[cause]},
        affected=[workload, pod],
    )
    reconciled = build_logged_resource(reason.known_error.match.string) if reason.known_error is not None else None
    return replace(finding, object=build_target_ref(reconciled)) if reconciled is not None else finding
