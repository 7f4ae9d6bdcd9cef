"""Exporter metrics and client logs show replication lag, a message backlog or cache evictions."""

from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, Needs, Question, build_workload_finding
from incident_agents._diagnosis.metrics.backlogs import (
    SERVER_KINDS,
    has_sustained_growth,
    resolve_subject,
)
from incident_agents._diagnosis.metrics.measures import Measure
from incident_agents._diagnosis.metrics.movements import Movement, list_metric_changes
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.symptoms.log_matches import find_recent_matches
from incident_agents._diagnosis.symptoms.store_errors import ERRORS
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.snapshot import citing
from incident_commander.api.causes import Cause

QUESTION = Question(
    topic="replication lag and backlogs",
    causes={Cause.MESSAGE_QUEUE_BACKLOG, Cause.REPLICATION_LAG, Cause.CACHE_MEMORY_EXHAUSTED},
    needs=Needs(measures=(Measure.BACKLOG, Measure.REPLICATION_LAG), all_measures=True),
)

_CAUSES = {
    Measure.BACKLOG: Cause.MESSAGE_QUEUE_BACKLOG,
    Measure.REPLICATION_LAG: Cause.REPLICATION_LAG,
    Measure.EVICTIONS: Cause.CACHE_MEMORY_EXHAUSTED,
}
_MAX_ROLLOUT_GAP_SECONDS = 300.0
"""The maximum gap between a rollout and backlog onset, in either direction because series are sampled."""


def analyse(case: Case) -> Iterator[Finding]:
    """Yield a finding per workload whose backlog, lag or eviction rate rose and stays high."""
    reported: set[tuple[str, Measure]] = set()
    for movement in list_metric_changes(case):
        subject = (
            resolve_subject(case, movement) if movement.measure in _CAUSES and has_sustained_growth(movement) else None
        )
        if subject is not None and (subject.ref, movement.measure) not in reported:
            reported.add((subject.ref, movement.measure))
            yield _build_finding(case, movement, subject)


def _build_finding(case: Case, movement: Movement, subject: Workload) -> Finding:
    """Build the finding for a growing queue backlog, replication lag or cache eviction rate."""
    cause = _CAUSES[movement.measure]
    errors = [
        (log, line)
        for error in ERRORS
        if error.cause is cause
        for workload in case.workloads
        for log, line in find_recent_matches(case, workload, error.phrases)
    ]
    is_consumer = (
        movement.measure is Measure.BACKLOG and stores.detect_datastore(subject) not in SERVER_KINDS[movement.measure]
    )
    clients = (
        [subject.ref]
        if is_consumer
        else [ref for ref, called in build_call_graph(case).items() if subject.ref in called]
    )
    prefix = "messages are backing up for" if is_consumer else _SUMMARY_PREFIXES[movement.measure]
    rolled_out = _find_rolled_out_client(case, clients, movement) if movement.measure is Measure.BACKLOG else None
    rollout_note = f", since the latest rollout of the client {rolled_out.ref}" if rolled_out is not None else ""
    # On a cache miss, clients compute the value themselves or query the database.
    callers = clients if movement.measure is Measure.EVICTIONS else []
    dependencies = {ref for caller in callers for ref in build_call_graph(case)[caller]}
    return build_workload_finding(
        cause,
        rolled_out or subject,
        confidence=estimate(
            Basis.OBSERVED,
            errors,
            timing=rolled_out is not None,
            gaps=movement.measure is not Measure.EVICTIONS and not errors,
        ),
        summary=Summary(
            f"{prefix} {subject.ref}",
            f"{movement.name} rose from {movement.before:.4g} to {movement.after:.4g} and stays high{rollout_note}",
        ),
        evidence=[movement.citation, *(citing.cite_log(log, line) for log, line in errors[:2])],
        facts={"dependency": subject.name},
        affected=(
            subject,
            *callers,
            *(w for w in case.workloads if w.ref in dependencies and stores.detect_datastore(w)),
        ),
        # A backlog is explained by a failing consumer or by one of its dependencies.
        depends_on=_list_consumer_dependencies(case, subject)
        if is_consumer
        else clients
        if movement.measure is Measure.BACKLOG and not rolled_out
        else (),
    )


_SUMMARY_PREFIXES = {
    Measure.BACKLOG: "messages are backing up in",
    Measure.REPLICATION_LAG: "replication is lagging on",
    Measure.EVICTIONS: "entries are being evicted from",
}


def _list_consumer_dependencies(case: Case, consumer: Workload) -> frozenset[str]:
    """Return the consumer and its dependencies, excluding brokers. A fault in any of them can stall consumption."""
    brokers = {w.ref for w in case.workloads if stores.detect_datastore(w) in SERVER_KINDS[Measure.BACKLOG]}
    return (build_call_graph(case).get(consumer.ref, frozenset()) | {consumer.ref}) - brokers


def _find_rolled_out_client(case: Case, clients: Sequence[str], movement: Movement) -> Workload | None:
    """Return the only broker client that was rolled out when the backlog began to grow."""
    candidates = [
        w
        for w in case.workloads
        if w.ref in clients and w.recent_rollout and (at := w.revisions[0].since) is not None
        if movement.since is not None and abs(at.timestamp() - movement.since) <= _MAX_ROLLOUT_GAP_SECONDS
    ]
    return candidates[0] if len(candidates) == 1 else None
