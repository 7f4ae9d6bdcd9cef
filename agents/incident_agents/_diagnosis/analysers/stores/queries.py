"""Database queries are slow, according to the slow query log or to statement timeouts."""

from collections.abc import Iterator
from dataclasses import dataclass, field

from incident_agents._diagnosis.analysers.stores.nightly_users import attribute_to_job
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question
from incident_agents._diagnosis.metrics.movements import list_metric_changes
from incident_agents._diagnosis.metrics.slow_workloads import find_slow_workloads
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.symptoms.slow_statements import make_statement_ref, slow_statements
from incident_agents._diagnosis.symptoms.store_errors import ERRORS, POOL, RELATIONAL
from incident_agents._diagnosis.symptoms.timeouts import find_timeouts_by_service
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.topology.stores import find_service_backend
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.redaction.structured import get_message
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Log, reference
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="slow queries",
    causes={Cause.DEPENDENCY_SLOW},
    needs=Needs(logs=True),
)

_STATEMENT_TIMEOUT = get_phrases("StatementTimeout")
_POOL_ERRORS = next(error.phrases for error in ERRORS if error.kind == POOL)
_DATABASE_KINDS = (*RELATIONAL, "mongodb")
_MIN_ERRORS = 3


@dataclass
class _SlowQueries:
    """The slow query evidence for one database."""

    store: Workload
    service: Object | None = None
    slowest: int = 0
    logged: list[tuple[Log, str]] = field(default_factory=list)
    single_statement: bool = False
    timeouts: dict[str, list[tuple[Log, str]]] = field(default_factory=dict)
    pooled: set[str] = field(default_factory=set)
    slow_clients: set[str] = field(default_factory=set)
    """Clients that are slow themselves, or whose own callers time out."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per database with slow queries."""
    databases = {w.ref: _SlowQueries(w) for w in case.workloads if stores.detect_datastore(w) in _DATABASE_KINDS}
    for slow in databases.values():
        logged = slow_statements(case, slow.store)
        slow.slowest, slow.logged, slow.single_statement = logged.slowest, list(logged.lines), logged.is_single_query
    with_slow_log = {ref for ref, slow in databases.items() if slow.logged}
    slow_clients = _find_slow_workloads(case) if with_slow_log else frozenset()
    for caller in case.workloads if databases else ():
        if caller.ref in databases:
            continue
        timeouts = find_recent_matches(case, caller, _STATEMENT_TIMEOUT, min_matches=_MIN_ERRORS)
        client_statements = slow_statements(case, caller)
        pool_exhausted = bool(find_recent_matches(case, caller, _POOL_ERRORS, min_matches=_MIN_ERRORS))
        if timeouts or client_statements.lines or pool_exhausted or caller.ref in slow_clients:
            for service, server in _identify_database(case, caller, with_slow_log):
                slow = databases[server.ref]
                slow.service = service
                slow.slowest = max(slow.slowest, client_statements.slowest)
                slow.timeouts |= (
                    {caller.ref: [*timeouts, *client_statements.lines]} if timeouts or client_statements.lines else {}
                )
                slow.pooled |= {caller.ref} if pool_exhausted else set()
                slow.slow_clients |= {caller.ref} & slow_clients
    for slow in databases.values():
        if slow.logged or slow.timeouts:
            yield attribute_to_job(case, _build_finding(slow), slow.store)


def _find_slow_workloads(case: Case) -> frozenset[str]:
    """Return the workloads that are slow or time out and that do not depend on another such workload."""
    timing_out = (find_service_backend(case, s) for s, callers in find_timeouts_by_service(case).values() if callers)
    slow = {*find_slow_workloads(list_metric_changes(case)), *(w.ref for w in timing_out if w is not None)}
    return frozenset(ref for ref in slow if not build_call_graph(case).get(ref, frozenset()) & slow)


def _identify_database(case: Case, caller: Workload, with_slow_log: set[str]) -> list[tuple[Object | None, Workload]]:
    """Return the client's only database, or its only one that logs slow queries. The list is empty if ambiguous."""
    used = [pair for kind in _DATABASE_KINDS for pair in stores.find_used_datastores(case, caller, kind)]
    databases = {
        server.ref: (service, server)
        for service, server in used
        if server is not None and stores.detect_datastore(server) in _DATABASE_KINDS
    }
    candidates = {ref: pair for ref, pair in databases.items() if len(databases) == 1 or ref in with_slow_log}
    return list(candidates.values()) if len(candidates) == 1 else []


_REMEDY = (
    "Check the query plan (EXPLAIN ANALYZE) for a missing index or stale statistics (run ANALYZE on the tables). "
    "Until it is fixed, raise the clients' timeout or run the query less often."
)


def _build_finding(slow: _SlowQueries) -> Finding:
    """Build the finding for slow database queries, scored by their impact on clients."""
    server, callers = slow.store, sorted({*slow.timeouts, *slow.pooled, *slow.slow_clients})
    errors = [*slow.logged[:2], *(pair for lines in slow.timeouts.values() for pair in lines[:2])]
    longest = f", up to {slow.slowest / 1000:.1f} s" if slow.slowest else ""
    client_note = f", delaying {', '.join(callers)}" if callers else ""
    confidence = estimate(Basis.CIRCUMSTANTIAL, gaps=1)
    if slow.timeouts or slow.pooled:
        confidence = estimate(Basis.INTERPRETED, slow.logged, slow.timeouts and slow.pooled, gaps=1)
    elif slow.slow_clients:
        confidence = estimate(Basis.INTERPRETED, len(slow.slow_clients) > 1, alternatives=1)
    if slow.logged and slow.single_statement and callers:
        confidence = max(confidence, estimate(Basis.OBSERVED, "waiting clients"))
    statement_refs = {make_statement_ref(server)} if slow.single_statement else set()
    facts = {
        "dependency": server.name,
        "dependent": "/".join(callers[0].split("/")[::2]) if callers else "",
        "latency": f"{slow.slowest} ms" if slow.slowest else "",
        "reason": "SlowQueries",
        "remedy": _REMEDY,
    }
    return Finding(
        cause=Cause.DEPENDENCY_SLOW,
        object=server.target,
        confidence=confidence,
        summary=f"queries are slow on {server.ref}{longest}{client_note}: {get_message(errors[0][1])}",
        evidence=tuple(citing.cite_log(log, line) for log, line in errors[:5]),
        facts={key: value for key, value in facts.items() if value},
        affected=frozenset(
            {server.ref, *callers, *([reference(slow.service)] if slow.service is not None else []), *statement_refs}
        ),
    )
