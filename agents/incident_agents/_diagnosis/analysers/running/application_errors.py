"""A running application logs a known error."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import timedelta

from incident_agents._diagnosis.analysers.running.idle_replicas import detect_idle_replicas
from incident_agents._diagnosis.analysers.running.lone_members import detect_isolated_members
from incident_agents._diagnosis.analysers.running.mixed_builds import find_mixed_builds
from incident_agents._diagnosis.analysers.running.pasted_logs import check_pasted_logs
from incident_agents._diagnosis.analysers.running.split_brain import find_split_brain
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.metrics.backlogs import get_backlogs
from incident_agents._diagnosis.node_faults.top_consumers import attribute_to_top_consumer
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms import known_errors
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.symptoms.known_errors import (
    ANY,
    KnownError,
    KnownErrorMatch,
    match_known_error,
    prefilter_known_errors,
)
from incident_agents._diagnosis.symptoms.log_highlights import is_wrapper_error
from incident_agents._diagnosis.symptoms.shared_files import describe_shared_claim
from incident_agents._diagnosis.symptoms.store_errors import CAUSES
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.accounts import advise_grant, find_account
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.cloud_roles import without_role
from incident_agents._diagnosis.topology.controllers import build_search_text
from incident_agents._diagnosis.topology.controllers import is_controller as controls
from incident_agents._diagnosis.topology.coordinators import find_ephemeral_coordinator
from incident_agents._diagnosis.topology.watchers import find_probing_resource
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.errors import is_below_warning
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.transcript import RECENCY_RECENT, LineGroup
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, build_target_ref, reference
from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import KNOWN

QUESTION = Question(
    topic="application errors",
    causes={Cause.APPLICATION_ERROR} | {error.cause for error in known_errors.ALL if error.cause is not None},
    needs=Needs(logs=True),
)

_LOGIN_ERRORS = [error for error in known_errors.ROUTINE_ERRORS if error.cause is Cause.DATABASE_CREDENTIALS_INVALID]
_MIN_OCCURRENCES = 3
_TRANSIENT_ERROR = re.compile(
    r"(?i)deadline exceeded|i/o timeout|timed out|connection refused|no route to host|reset by peer"
)
"""Errors that occur occasionally in any cluster and succeed on retry. They are reported only if repeated."""
_MAX_QUOTE_LENGTH = 200
"""Maximum length of the log excerpt in a summary."""


@dataclass(frozen=True, slots=True)
class _LoggedError:
    signature: KnownErrorMatch
    log: Log
    remark: LineGroup


def analyse(case: Case) -> Iterator[Finding]:
    """Yield findings from application logs. Exhausted node resources are attributed to the pod that consumes them."""
    yield from attribute_to_top_consumer(case, _check_workloads(case))
    yield from detect_isolated_members(case)
    yield from find_split_brain(case)
    yield from find_mixed_builds(case)
    yield from detect_idle_replicas(case)
    yield from check_pasted_logs(case)


def _check_workloads(case: Case) -> Iterator[Finding]:
    """Yield a finding for each workload that logs a known error, repeatedly unless the workload has a symptom."""
    symptomatic = case.target_refs.union(
        get_backlogs(case), (w.ref for _, w in find_workload_alerts(case)), (w.ref for w, _ in case.unhealthy_pods)
    )
    for workload in case.workloads:
        is_failing = bool(measure_failures(case, workload)) or _has_completed_unexpectedly(workload)
        affected = case.evidence.pasted or workload.ref in symptomatic or is_failing
        errors = _drop_secondary_errors([*_find_logged_errors(case, workload)])
        if notable := [error for error in errors if _is_notable(case, workload, errors, error, affected=affected)]:
            best = max(
                notable,
                key=lambda e: (not is_wrapper_error(e.remark.line), e.remark.count >= _MIN_OCCURRENCES, e.remark.last),
            )
            finding = _build_finding(case, workload, best, _find_only_affected_node(case, workload, errors, best))
            is_controller = not affected and not best.signature.error.unnoticed and controls(case, workload)
            is_doubtful = bool(is_controller) or _stopped_before_alert(case, best)
            yield replace(finding, confidence=estimate(finding.confidence, alternatives=is_doubtful))
        elif (first := _find_initial_login_error(case, workload)) is not None:
            yield replace(_build_finding(case, workload, first, ""), confidence=estimate(Basis.INTERPRETED, gaps=1))


def _is_notable(
    case: Case, workload: Workload, errors: list[_LoggedError], logged: _LoggedError, *, affected: bool
) -> bool:
    """Return True for a repeated error, or a single one from a failing workload. Limits are also hit occasionally."""
    error, is_repeated = logged.signature.error, logged.remark.count >= _MIN_OCCURRENCES
    if error.unnoticed or case.list_unhealthy_pods(workload):
        return True
    if error.resource or error.of_node:
        return is_repeated and bool(
            affected or error.resource or _find_only_affected_node(case, workload, errors, logged)
        )
    return is_repeated or affected


_LOGIN_LOOKBACK = timedelta(minutes=1)


def _find_initial_login_error(case: Case, workload: Workload) -> _LoggedError | None:
    """Return a login error logged just before continuous failures.

    Clients often log it once, then only generic errors.
    """
    failures = measure_failures(case, workload)
    if failures is None or failures.started_at is None or stores.detect_datastore(workload):
        return None
    for parsed_log in (candidate for candidate in case.listen_to(workload) if not candidate.log.previous):
        for remark in parsed_log.iter_containing([text for error in _LOGIN_ERRORS for text in error.phrases.texts]):
            signature, at = match_known_error(_LOGIN_ERRORS, remark.line), parsed_log.get_timestamp(remark.last)
            if (
                signature is not None
                and at is not None
                and at >= failures.started_at - _LOGIN_LOOKBACK
                and not is_below_warning(remark.line)
            ):
                return _LoggedError(signature, parsed_log.log, remark)
    return None


_MIN_QUIET_INTERVALS, _MIN_QUIET_PERIOD = 10, timedelta(minutes=1)


def _stopped_before_alert(case: Case, logged: _LoggedError) -> bool:
    """Return True if a repeated error stopped before the alert while the log continued."""
    parsed_log, indexes = case.listen(logged.log), logged.remark.indexes
    first, last, log_end = (parsed_log.get_timestamp(n) for n in (indexes[0], indexes[-1], len(logged.log.lines) - 1))
    if (
        first is None
        or last is None
        or log_end is None
        or len(indexes) < _MIN_QUIET_INTERVALS
        or logged.signature.error.for_good
    ):
        return False
    silent = log_end - last > max(_MIN_QUIET_PERIOD, _MIN_QUIET_INTERVALS * (last - first) / len(indexes))
    return silent and case.symptom_at is not None and last < case.symptom_at


def _drop_secondary_errors(errors: list[_LoggedError]) -> list[_LoggedError]:
    """Return the errors that are not explained by another error in the list."""
    names = {logged.signature.error.name for logged in errors}
    wildcard = {ANY} if len(names) > 1 else set()
    return [logged for logged in errors if logged.signature.error.unless not in names | wildcard]


def _find_logged_errors(case: Case, workload: Workload) -> Iterator[_LoggedError]:
    """Yield current known errors from running containers. The ``crashes`` analyser covers terminated ones."""
    terminated = {
        (fields.name(pod), container.name)
        for pod in workload.active_pods
        for container in pods.containers(pod)
        if (not container.running or _is_between_crashes(case, container)) and not _has_completed_unexpectedly(workload)
    }
    for parsed_log in case.listen_to(workload):
        log = parsed_log.log
        if log.previous or (log.pod, log.container) in terminated:
            continue
        candidates = prefilter_known_errors(parsed_log.substring_index)
        for remark in parsed_log.iter_containing([text for error in candidates for text in error.phrases.texts]):
            signature = match_known_error(candidates, remark.line)
            if signature is None or (signature.error.asked and not case.evidence.pasted):
                continue
            if is_below_warning(remark.line) and not (signature.error.quiet or signature.error.unnoticed):
                continue
            if signature.error.until and any(
                re.search(signature.error.until, line) for line in log.lines[remark.last :]
            ):
                continue
            if remark.count < _MIN_OCCURRENCES and not case.evidence.pasted and _TRANSIENT_ERROR.search(remark.line):
                continue
            if parsed_log.recency(remark.last) >= RECENCY_RECENT or signature.error.for_good:
                yield _LoggedError(signature, log, remark)


_MAX_CRASHING_RUN = timedelta(seconds=10)


def _is_between_crashes(case: Case, container: pods.Container) -> bool:
    """Return True for a container just restarted after a short, failed run. It may exit before its log is read."""
    last = fields.mapping(container.status, "lastState", "terminated")
    started, finished = fields.moment(last, "startedAt"), fields.moment(last, "finishedAt")
    restarted = fields.moment(container.status, "state", "running", "startedAt")
    if not fields.integer(last, "exitCode") or started is None or finished is None or restarted is None:
        return False
    return max(finished - started, case.evidence.captured_at - restarted) <= _MAX_CRASHING_RUN


def _has_completed_unexpectedly(workload: Workload) -> bool:
    """Return True if a pod of a non-Job workload exited successfully, as a worker may when its server rejects it."""
    return workload.kind not in ("Job", "CronJob") and any(
        pods.phase(pod) == "Succeeded" for pod in workload.active_pods
    )


def _find_only_affected_node(case: Case, workload: Workload, errors: list[_LoggedError], logged: _LoggedError) -> str:
    """Return the only node whose pods log the error while ready replicas elsewhere do not, or an empty string."""
    if not logged.signature.error.of_node:
        return ""
    nodes = {fields.name(pod): fields.text(pod, "spec", "nodeName") for pod in workload.active_pods}
    affected_nodes = {nodes[other.log.pod] for other in errors if other.signature.error is logged.signature.error}
    others = {nodes[fields.name(pod)] for pod in workload.ready if any(case.logs(pod))} - affected_nodes
    return next(iter(affected_nodes)) if len(affected_nodes) == 1 and others else ""


def _build_finding(case: Case, workload: Workload, logged: _LoggedError, node: str) -> Finding:
    """Build the finding for a known error in an application's log."""
    error, line = logged.signature.error, logged.remark.line
    pod = next(pod for pod in workload.active_pods if fields.name(pod) == logged.log.pod)
    # In a running container, a command error refers to a subprocess, not the entrypoint.
    cause = error.cause if error.cause not in (None, Cause.BAD_COMMAND) else Cause.APPLICATION_ERROR
    context, remedy = describe_shared_claim(workload, logged.signature)
    facts = {**logged.signature.advice, **remedy, "resource": error.resource}
    account = find_account(case, workload) if error.right else None
    if account is not None:
        facts["remedy"] = Remedy(advise_grant(account, logged.signature.captured_name), target=reference(account))
    monitor = find_probing_resource(case, workload) if error.by_others else None
    if monitor is not None:
        context = f"; {fields.text(monitor, 'kind')} {fields.name(monitor)} targets the same address{context}"
    store = _find_responsible_workload(case, workload, error)
    missing_role = without_role(case, workload, pod) if error.system == "accounts" else None
    if missing_role is not None:
        context = f"; {missing_role.description}{context}"
        facts |= {
            "remedy": missing_role.remedy,
            "avoid": "adding permissions to the node role: every pod on those nodes would get them",
        }
    coordinator = find_ephemeral_coordinator(case, store or workload) if error.coordinated else None
    if coordinator is not None:
        context = f"; {coordinator.ref} has no volume, so its data was lost with its pod{context}"
        facts["remedy"] = Remedy(
            f"Give {coordinator.ref} a persistent volume (volumeClaimTemplates). {error.remedy}", target=coordinator.ref
        )
    owner_suffix = f" of {workload.ref}" if store is not None else ""
    suffix = f"; only on node {node}" if node else context
    state = "exited and logged" if _has_completed_unexpectedly(workload) else "is running but logs"
    finding = build_workload_finding(
        cause,
        store or workload,
        [pod] if store is None else [],
        logged.log.container if store is None else "",
        confidence=estimate(
            Basis.INTERPRETED, case.is_unhealthy(pod), gaps=bool(error.resource) and not case.is_unhealthy(pod)
        ),
        summary=Summary(
            f"container {logged.log.container}{owner_suffix} {state}",
            f"{extract_message(line, _MAX_QUOTE_LENGTH, preferred=logged.signature.match.re)}"
            f"{logged.signature.meaning}{suffix}",
        ),
        evidence=[
            citing.cite_log(logged.log, line),
            *([citing.cite_object(pod, "spec.nodeName")] if node else []),
            *(citing.cite_object(source, "spec") for source in (account, monitor) if source is not None),
            *([missing_role.citation] if missing_role is not None else []),
        ],
        facts={fact: value for fact, value in facts.items() if fact in KNOWN[cause]},
        affected=[workload, pod, coordinator],
        depends_on=build_call_graph(case)[workload.ref] if cause in CAUSES.values() else (),
    )
    if coordinator is not None:
        return replace(finding, object=coordinator.target)
    return finding if monitor is None else replace(finding, object=build_target_ref(monitor))


def _find_responsible_workload(case: Case, workload: Workload, error: KnownError) -> Workload | None:
    """Return the database, client or sibling that must be fixed when this workload only reports its error."""
    if error.whose:
        siblings = (
            w for w in case.workloads if w.namespace == workload.namespace and error.whose in build_search_text(case, w)
        )
        return next((w for w in siblings if w is not workload), None) if error.whose not in workload.name else None
    if error.rollback and stores.detect_datastore(workload):
        return _find_only_client(case, workload)
    if not error.at_store or stores.detect_datastore(workload) == error.system:
        return None
    return next(
        (store for _, store in stores.find_used_datastores(case, workload, error.system) if store is not None), None
    )


def _find_only_client(case: Case, store: Workload) -> Workload | None:
    """Return the datastore's only client, or else its only recently released one. It logs their bad statements."""
    clients = [w for w in case.workloads if store.ref in build_call_graph(case)[w.ref] and w.ready]
    suspects = clients if len(clients) == 1 else [client for client in clients if client.recent_rollout]
    return suspects[0] if len(suspects) == 1 else None
