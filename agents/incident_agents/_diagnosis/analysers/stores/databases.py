"""A database, cache or broker rejects its clients with an error that is the same in every client library.

The error appears in the client's log, the server's log or the server's probe output. Exhausted connections, read-only
mode, locks and lag are attributed to the server; a rejected login is attributed to the client.
"""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta
from functools import partial

from incident_agents._diagnosis.analysers.stores.connection_takers import attribute_connection_usage
from incident_agents._diagnosis.analysers.stores.nightly_users import attribute_to_job
from incident_agents._diagnosis.analysers.stores.rotated_credentials import (
    find_rotation,
    find_stale_server_credentials,
    infer_rotation,
)
from incident_agents._diagnosis.analysers.stores.sessions import find_session_leaks
from incident_agents._diagnosis.case import Case, group_by
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, add_rollback_advice, build_workload_finding
from incident_agents._diagnosis.metrics.backlogs import get_backlogs
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_agents._diagnosis.metrics.slow_workloads import find_slow_workloads
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms import known_errors
from incident_agents._diagnosis.symptoms.alerts import is_firing
from incident_agents._diagnosis.symptoms.dead_threads import find_dead_thread, find_lost_connection
from incident_agents._diagnosis.symptoms.failure_rate import measure_failures
from incident_agents._diagnosis.symptoms.known_errors import match_known_error
from incident_agents._diagnosis.symptoms.store_errors import ERRORS, POOL, RELATIONAL
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.callers import known_services
from incident_agents._diagnosis.topology.calls import build_call_graph, transitive_callers
from incident_agents._diagnosis.topology.endpoints import index_by_pod_ip
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.errors import is_below_warning
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.transcript import RECENCY_CURRENT, RECENCY_RECENT, LineGroup
from incident_commander._facts.redaction.structured import get_message
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, reference
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation

QUESTION = Question(
    topic="databases and brokers",
    causes={
        Cause.CACHE_MEMORY_EXHAUSTED,
        Cause.DATABASE_CONNECTIONS_EXHAUSTED,
        Cause.DATABASE_CREDENTIALS_INVALID,
        Cause.DATABASE_LOCK_CONTENTION,
        Cause.DATABASE_READ_ONLY,
        Cause.MESSAGE_QUEUE_BACKLOG,
        Cause.REPLICATION_LAG,
    },
    needs=Needs(events=True, logs=True),
)

_SUMMARY_VERBS = {
    Cause.DATABASE_CREDENTIALS_INVALID: "rejects the credentials of",
    Cause.DATABASE_CONNECTIONS_EXHAUSTED: "has no connections left for",
    Cause.DATABASE_READ_ONLY: "rejects writes from",
    Cause.DATABASE_LOCK_CONTENTION: "has lock contention that blocks",
    Cause.REPLICATION_LAG: "serves stale data to",
    Cause.CACHE_MEMORY_EXHAUSTED: "has no memory left for",
    Cause.MESSAGE_QUEUE_BACKLOG: "has a backlog for",
}
_CLIENT_POOL_SUMMARY = "the connection pool for {} is exhausted (too small or leaking) in"
_MIN_CLIENTS = 2
"""If this many clients exhaust their pools concurrently, their pool sizes are not the cause."""
_MAX_NEW_CLIENT_AGE, _MIN_CLIENT_GAP = timedelta(hours=1), timedelta(minutes=5)
"""The maximum age of a new client, and the minimum gap for it to be distinct from the previous one."""
_RELAYED_ERROR = "FastCGI sent in stderr"
"""The nginx prefix for an error relayed from its backend. The backend's own finding ranks first."""
_NOISE_RATIO = 0.005
"""Errors below this fraction of a log, with other lines after them, are treated as transient."""
_MIN_ERRORS = 3
_SIGNIFICANT_RATIO = 0.15
"""Below this fraction of its log, a healthy workload is assumed to have retried successfully."""


@dataclass
class _ErrorGroup:
    """One workload's errors for one cause and server kind.

    ``last`` is the latest one's log position (1 is the end).
    """

    workload: Workload
    cause: Cause
    kind: str
    user: str = ""
    count: int = 0
    last: float = 0.0
    lines: int = 0
    persists: bool = False
    """Whether an error reported a persistent state that no later line has cleared."""
    samples: list[tuple[Citation, str]] = field(default_factory=list)

    def record(self, line: str, citation: Citation, at: float, user: str, times: int = 1) -> None:
        self.count += times
        self.last = max(self.last, at)
        self.user = user or self.user
        self.samples = [*self.samples[:1], (citation, line)]


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload and database, cache or broker failure."""
    groups = [errors for workload in case.workloads for errors in _collect_errors(case, workload).values()]
    groups = [group for group in groups if not _is_server_login_error(group)] + _attribute_rejected_logins(case, groups)
    candidates = [(errors, _list_candidate_servers(case, errors)) for errors in groups]
    certain = {(ref, errors.cause) for errors, possible in candidates if len(possible) == 1 for ref in possible}
    exhausted_pools = sum(group.kind == POOL for group in groups)
    for errors, possible in candidates:
        likely = [pair for ref, pair in possible.items() if (ref, errors.cause) in certain] or [*possible.values()]
        limit = 1 if errors.cause is Cause.DATABASE_CREDENTIALS_INVALID else 3
        is_client_pool = errors.kind == POOL and exhausted_pools < _MIN_CLIENTS
        if len(likely) > 1 and not any(
            (ref, errors.cause) in certain or _is_known_server(case, errors, *pair) for ref, pair in possible.items()
        ):
            yield _build_finding(case, errors, None, None, is_client_pool=is_client_pool, is_ambiguous=True)
            continue
        for rank, (service, server) in enumerate(likely[:limit]):
            finding = _build_finding(case, errors, service, server, is_client_pool=is_client_pool)
            is_relayed = _RELAYED_ERROR in errors.samples[-1][1]
            finding = replace(
                finding, confidence=estimate(finding.confidence, alternatives=rank + (len(likely) > 1), gaps=is_relayed)
            )
            yield attribute_to_job(case, attribute_connection_usage(case, finding, server), server)
    yield from find_session_leaks(case)
    yield from _find_dead_consumers(case)
    yield from _find_disconnected_consumers(case)


def _find_dead_consumers(case: Case) -> Iterator[Finding]:
    """Yield findings for broker clients whose consumer thread has died."""
    for workload in case.workloads:
        dead = find_dead_thread(case, workload)
        brokers = [
            kind for kind in ("amqp", "kafka") if dead is not None and stores.references_datastore(case, workload, kind)
        ]
        if dead is None or not brokers:
            continue
        server = next(
            (server for _, server in stores.find_used_datastores(case, workload, brokers[0]) if server is not None),
            None,
        )
        yield build_workload_finding(
            Cause.MESSAGE_QUEUE_BACKLOG,
            workload,
            list(workload.ready),
            dead.log.container or "",
            confidence=estimate(Basis.INTERPRETED, "silence since"),
            summary=(
                f"{workload.ref} has stopped consuming messages: an exception killed its thread {dead.name}, and it "
                f"has logged nothing for {dead.minutes} min: {extract_message(dead.reason, 160)}"
            ),
            evidence=[citing.cite_log(dead.log, dead.reason)],
            facts={
                "dependency": server.name if server is not None else "",
                "remedy": f"Restart {workload.name}, and make it handle messages like the one that killed its thread.",
            },
            affected=[workload, *([server] if server is not None else [])],
        )


_BACKLOG_ALERT = re.compile(
    r"queue|backlog|\blag|waiting (?:task|message|job)|pending (?:task|message|job)", re.IGNORECASE
)
"""Alert text that indicates a backlog."""


def _find_disconnected_consumers(case: Case) -> Iterator[Finding]:
    """Yield findings for consumers that stalled after reconnecting to their broker, while a backlog alert fires."""
    alerts = [
        a
        for a in case.alerts
        if is_firing(case, a) and _BACKLOG_ALERT.search(" ".join((a.name, *a.annotations.values())))
    ]
    namespaces = {alert.labels.get("namespace") for alert in alerts}
    for workload in case.workloads if alerts else ():
        disconnect = (
            find_lost_connection(case, workload)
            if namespaces & {workload.namespace, None} and not stores.detect_datastore(workload)
            else None
        )
        if disconnect is None:
            continue
        yield build_workload_finding(
            Cause.MESSAGE_QUEUE_BACKLOG,
            workload,
            list(workload.ready),
            disconnect.log.container or "",
            confidence=estimate(Basis.INTERPRETED, "silence since"),
            summary=f"{workload.ref} has stopped consuming: it lost its broker connection and has logged nothing for "
            f"{disconnect.minutes} min: {extract_message(disconnect.reason, 160)}",
            evidence=[
                citing.cite_log(disconnect.log, disconnect.reason),
                *(citing.cite_alert(alert) for alert in alerts[:1]),
            ],
            facts={
                "remedy": f"Restart {workload.name}: `kubectl rollout restart {workload.kind}/{workload.name} -n "
                f"{workload.namespace}`; then update its client library, and add a liveness probe for the consumer."
            },
        )


_Server = tuple[Object | None, Workload | None]
"""A server's Service and workload, each None if unknown."""


def _is_from_server(errors: _ErrorGroup) -> bool:
    """Return True if the errors come from the server itself rather than a client."""
    return stores.detect_datastore(errors.workload) == errors.kind


def _is_server_login_error(errors: _ErrorGroup) -> bool:
    return _is_from_server(errors) and errors.cause is Cause.DATABASE_CREDENTIALS_INVALID


def _attribute_rejected_logins(case: Case, groups: list[_ErrorGroup]) -> list[_ErrorGroup]:
    """Attribute the server's login errors by pod IP to clients that do not log the failure themselves."""
    reporting = {group.workload.ref for group in groups if group.cause is Cause.DATABASE_CREDENTIALS_INVALID}
    by_client: dict[str, _ErrorGroup] = {}
    for errors in filter(_is_server_login_error, groups):
        for citation, line in errors.samples:
            caller = next((w for ip, w in index_by_pod_ip(case).items() if _mentions_ip(ip, line)), None)
            if caller is not None and caller.ref not in reporting:
                new_group = _ErrorGroup(caller, errors.cause, errors.kind, errors.user, errors.count - 1)
                by_client.setdefault(caller.ref, new_group).record(line, citation, errors.last, errors.user)
    return list(by_client.values())


def _mentions_ip(ip: str, line: str) -> bool:
    return re.search(rf"(?<![\d.]){re.escape(ip)}(?![\d.])", line[:2000]) is not None


def _list_candidate_servers(case: Case, errors: _ErrorGroup) -> dict[str, _Server]:
    """Return the servers that the errors name, or else all servers of that kind that the workload uses."""
    if _is_from_server(errors):
        return {errors.workload.ref: (None, errors.workload)}
    used: dict[str, _Server] = {}
    possible = RELATIONAL if errors.kind == POOL else (errors.kind,)
    for kind in [k for k in possible if stores.references_datastore(case, errors.workload, k)] or possible:
        for service, server in stores.find_used_datastores(case, errors.workload, kind):
            used.setdefault(server.ref if server is not None else reference(service or {}), (service, server))
    mentioned = {
        ref: pair for ref, pair in used.items() if any(_mentions_server(line, *pair) for _, line in errors.samples)
    }
    return mentioned or used or dict(_find_mentioned_servers(case, errors)) or {"": (None, None)}


def _is_known_server(case: Case, errors: _ErrorGroup, service: Object | None, server: Workload | None) -> bool:
    """Return True if the client's settings or errors name the server, which does not merely share its namespace."""
    is_mentioned = any(_mentions_server(line, service, server) for _, line in errors.samples)
    return is_mentioned or (service is not None and reference(service) in known_services(case, errors.workload))


def _find_mentioned_servers(case: Case, errors: _ErrorGroup) -> Iterator[tuple[str, _Server]]:
    """Yield the dependencies that the errors name, since an image or port may not reveal a server's kind."""
    for service in known_services(case, errors.workload).values() if errors.kind != POOL else ():
        server = stores.find_service_backend(case, service)
        if server is not None and any(_mentions_server(line, service, None) for _, line in errors.samples):
            yield server.ref, (service, server)


def _mentions_server(line: str, service: Object | None, server: Workload | None) -> bool:
    """Return True if the line contains the name of the Service or the server."""
    names = {fields.name(service), server.name if server is not None else ""} - {""}
    return any(re.search(rf"(?<![\w.-]){re.escape(name)}(?![\w-])", line[:2000]) is not None for name in names)


_ERRORS_BY_KIND = {kind: tuple(e for e in ERRORS if e.kind == kind) for kind in {e.kind for e in ERRORS}}
"""A server's own log is matched only against the errors of its kind."""


def _collect_errors(case: Case, workload: Workload) -> dict[tuple[Cause, str], _ErrorGroup]:
    """Group the workload's database errors by cause and database type."""
    groups: dict[tuple[Cause, str], _ErrorGroup] = {}
    server_kind = stores.detect_datastore(workload)
    messages = list(_list_messages(case, workload))
    text = "\n".join(message.line for message in messages).lower()
    possible = [
        e
        for e in (_ERRORS_BY_KIND.get(server_kind, ()) if server_kind else ERRORS)
        if any(t in text for t in e.phrases.texts)
    ]
    for message in messages if possible else ():
        for error in possible:
            key = error.cause, error.kind
            if error.until is not None and key in groups and error.until.search(message.line) is not None:
                groups[key].persists = False
            match = error.phrases.match(message.line)
            if match and error.cause is Cause.DATABASE_CREDENTIALS_INVALID and message.is_startup_noise():
                continue
            if match is not None and not (
                error.cause in _TRANSIENT_CAUSES and not server_kind and is_below_warning(message.line)
            ):
                errors = groups.setdefault(key, _ErrorGroup(workload, *key))
                errors.record(
                    message.line, message.citation(), message.at(), match.groupdict().get("user") or "", message.times
                )
                errors.persists = errors.persists or error.until is not None
    lines = sum(len(log.lines) for pod in workload.active_pods for log in case.logs(pod))
    for errors in groups.values():
        errors.lines = lines
    return groups


@dataclass(frozen=True, slots=True)
class _Message:
    """A message and its count. The recency (``at``) and the citation are computed lazily."""

    line: str
    times: int
    at: Callable[[], float]
    citation: Callable[[], Citation]
    is_startup_noise: Callable[[], bool] = lambda: False


def _list_messages(case: Case, workload: Workload) -> Iterator[_Message]:
    """Yield the workload's log lines and the probe failures of its unready pods."""
    for pod in workload.active_pods:
        for log in case.logs(pod):
            indexed_log = case.listen(log)
            for line_group in indexed_log.remarks:
                at, citation = (
                    partial(indexed_log.recency, line_group.last),
                    partial(citing.cite_log, log, line_group.line),
                )
                is_noise = partial(_is_startup_noise, case, workload, pod, log, line_group)
                yield _Message(line_group.line, line_group.count, at, citation, is_noise)
        if not pods.is_ready(pod):
            for event in case.events(pod, "Unhealthy"):
                yield _Message(fields.text(event, "message"), 1, lambda: 1.0, partial(citing.cite_event, event))


def _is_startup_noise(case: Case, workload: Workload, pod: Object, log: Log, lines: LineGroup) -> bool:
    """Return True for isolated lines, such as a startup probe's login, after which the pod became ready and works."""
    if lines.count >= _MIN_ERRORS or log.previous or not pods.is_ready(pod) or case.is_unhealthy(pod):
        return False
    logged_at = case.listen(log).get_timestamp(lines.last)
    ready_at = fields.moment(fields.condition(pod, "Ready"), "lastTransitionTime")
    return bool(logged_at and ready_at and logged_at < ready_at) and measure_failures(case, workload) is None


def _build_finding(
    case: Case,
    errors: _ErrorGroup,
    service: Object | None,
    server: Workload | None,
    *,
    is_client_pool: bool,
    is_ambiguous: bool = False,
) -> Finding:
    """Build the finding for a group of database errors. With ``is_ambiguous``, any of several servers may be meant."""
    workload, from_server = errors.workload, _is_from_server(errors)
    unhealthy = case.list_unhealthy_pods(workload)
    confidence = _rate_confidence(
        errors,
        bool(unhealthy),
        has_server=is_ambiguous or server is not None or service is not None,
        is_client_pool=is_client_pool,
    )
    evidence = [citation for citation, _ in errors.samples] + [
        citing.cite_object(p, "status.phase") for p in unhealthy[:1]
    ]
    name = server.name if server is not None else fields.name(service) or _describe_unknown_server(errors.kind)
    dependent = "" if from_server else workload.short_ref
    callers = "its clients" if from_server or (server is workload and not is_client_pool) else workload.ref
    is_login_error = errors.cause is Cause.DATABASE_CREDENTIALS_INVALID
    target = workload if is_login_error or server is None or is_client_pool else server
    statement = _CLIENT_POOL_SUMMARY.format(name) if is_client_pool else f"{name} {_SUMMARY_VERBS[errors.cause]}"
    changed = (
        find_rotation(case, workload, [citation.ref for citation, _ in errors.samples]) if is_login_error else None
    )
    detail = f"; {changed.name} was changed after the client started and is read only at startup" if changed else ""
    servers = (
        [server] if server is not None else [case.by_ref[ref] for ref in sorted(build_call_graph(case)[workload.ref])]
    )
    rotations = (
        infer_rotation(case, workload, candidate)
        for candidate in servers
        if is_login_error and unhealthy and changed is None
    )
    inferred = next(filter(None, rotations), None)
    if inferred is not None:
        changed, detail = (
            inferred,
            f"; {inferred.name} was probably changed: the client read it at startup, and {name} read it later",
        )
    evidence += changed.evidence if changed is not None else ()
    stale = (
        find_stale_server_credentials(case, server)
        if is_login_error and changed is None and server is not None
        else None
    )
    if stale is not None and server is not None:
        target, detail = (workload if stale.persisted else server), f"; {stale.description}"
    if errors.cause is Cause.DATABASE_CONNECTIONS_EXHAUSTED and server is not None and not is_client_pool:
        newest = _find_newest_caller(case, server)
        detail = f"; newest client: {newest.ref} (pods: {len(newest.active_pods)})" if newest is not None else ""
        evidence += [citing.cite_object(newest.object, "metadata.creationTimestamp")] if newest is not None else []
    if errors.cause is Cause.DATABASE_LOCK_CONTENTION and errors.last >= RECENCY_RECENT and errors.count >= _MIN_ERRORS:
        confidence = max(
            confidence,
            estimate(Basis.INTERPRETED, "slow clients")
            if server is not None and _has_slowed_clients(case, server)
            else 0,
        )
    server_objects = (
        [service, *(p for p in server.active_pods if not pods.is_ready(p))] if server is target and server else []
    )
    finding = build_workload_finding(
        errors.cause,
        target,
        unhealthy if target is workload else [],
        confidence=estimate(confidence, timing=changed),
        summary=Summary(f"{statement} {callers}", f"{get_message(errors.samples[-1][1])}{detail}"),
        evidence=evidence,
        facts={
            "dependency": name,
            "user" if is_login_error else "dependent": errors.user if is_login_error else dependent,
        }
        | ({"ownPool": "true"} if is_client_pool else {})
        | ({"changedSinceStart": inferred.name.replace(" ", "/")} if inferred is not None else {})
        | _look_up_advice(errors)
        | ({"remedy": stale.remedy} if stale is not None else {})
        | ({"remedy": changed.remedy, "avoid": "changing the password again"} if changed is not None else {}),
        affected=[workload, *unhealthy, *server_objects],
        # A pool runs out when connections are held too long, which any fault of the server can cause.
        depends_on=[server] if errors.kind == POOL else [],
    )
    return _attribute_to_rollout(finding, workload) if is_client_pool else finding


def _attribute_to_rollout(finding: Finding, workload: Workload) -> Finding:
    """Link an exhausted pool to a recent rollout, since a restart would only delay the next failure."""
    if not workload.recent_release or not workload.only_newest(list(workload.active_pods)):
        return finding
    updated = replace(finding, summary=finding.summary + "; this began right after its latest rollout")
    return add_rollback_advice(
        updated, "Find where the latest revision acquires connections without releasing them.", workload
    )


def _describe_unknown_server(kind: str) -> str:
    return "its database" if kind == POOL else f"the {kind} store"


def _look_up_advice(errors: _ErrorGroup) -> dict[str, str]:
    """Return the advice of the latest matching known error, if any."""
    matches = (
        match_known_error(_KNOWN_ERRORS_BY_CAUSE[errors.cause], line)
        for _, line in reversed(errors.samples)
        if errors.cause in _KNOWN_ERRORS_BY_CAUSE
    )
    return next((match.advice for match in matches if match is not None), {})


_KNOWN_ERRORS_BY_CAUSE = group_by(
    (error for error in known_errors.ALL if error.cause is not None), lambda error: error.cause
)


def _find_newest_caller(case: Case, server: Workload) -> Workload | None:
    """Return the client that was created or scaled up last, within the past hour. It may hold the connections."""
    arrivals: list[tuple[datetime, str, Workload]] = []
    for caller in case.workloads:
        if server.ref not in build_call_graph(case).get(caller.ref, ()):
            continue
        created_at = fields.created(caller.object)
        pod_times = sorted(at for pod in caller.active_pods if (at := fields.created(pod)) is not None)
        recent = [at for at in pod_times if at > case.now - _MAX_NEW_CLIENT_AGE] if not caller.recent_rollout else []
        since = recent[0] if 0 < len(recent) < len(pod_times) else created_at
        if since is None:
            return None
        arrivals.append((since, caller.ref, caller))
    arrivals.sort(reverse=True)
    if len(arrivals) < _MIN_CLIENTS or arrivals[0][0] < max(
        case.now - _MAX_NEW_CLIENT_AGE, arrivals[1][0] + _MIN_CLIENT_GAP
    ):
        return None
    return arrivals[0][2]


def _has_slowed_clients(case: Case, server: Workload) -> bool:
    """Return True if a client of the server has higher latency, a growing backlog or timeout failures."""
    slowed = case.memoize(
        "slow ones", lambda: find_slow_workloads(list_metric_changes(case)).keys() | get_backlogs(case).keys()
    )
    clients = (case.by_ref[ref] for ref in transitive_callers(build_call_graph(case), server.ref))
    timed_out = any(
        _TIMEOUT.search(citation.value)
        for w in clients
        if (failure := measure_failures(case, w))
        for citation in failure.citations
    )
    return timed_out or any(server.ref in called and ref in slowed for ref, called in build_call_graph(case).items())


_TIMEOUT = re.compile(r"time(?:d )?out", re.IGNORECASE)
_TRANSIENT_CAUSES = frozenset({Cause.DATABASE_LOCK_CONTENTION, Cause.REPLICATION_LAG, Cause.MESSAGE_QUEUE_BACKLOG})
"""Errors that every busy server logs occasionally and recovers from."""


def _rate_confidence(errors: _ErrorGroup, unhealthy: bool, *, has_server: bool, is_client_pool: bool) -> int:
    """Score database errors by their count, recency and impact."""
    if errors.persists:
        return estimate(Basis.OBSERVED, errors.persists)
    is_repeated, is_rare = errors.count >= _MIN_ERRORS, errors.count < _SIGNIFICANT_RATIO * errors.lines
    is_routine = errors.cause in _TRANSIENT_CAUSES and (is_rare or not is_repeated or not has_server)
    is_noise = errors.last < RECENCY_CURRENT and errors.count < _NOISE_RATIO * errors.lines
    is_old = errors.last < RECENCY_RECENT
    # Without a server of this kind, the generic patterns may have matched other software.
    other_software = 0 if has_server else 1 if errors.kind in RELATIONAL else 3
    return estimate(
        Basis.OBSERVED,
        is_repeated,
        unhealthy,
        alternatives=1 + is_client_pool if errors.kind == POOL else other_software,
        gaps=not is_repeated,
        background=is_old or (not unhealthy and (is_routine or is_noise)),
    )
