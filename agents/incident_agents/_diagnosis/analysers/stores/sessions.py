"""One workload holds most sessions of a database."""

from collections.abc import Iterator
from dataclasses import replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.topology.calls import build_call_graph
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.metrics.sessions import Holder, find_session_holders
from incident_commander.api.causes import Cause

_NEARLY_FULL_RATIO, _FULL_RATIO = 0.8, 0.9
"""Fractions of max_connections. The last few connections are reserved for superusers."""


def find_session_leaks(case: Case) -> Iterator[Finding]:
    """Yield findings from exporter metrics alone, which works without logs and before clients are refused."""
    for server in case.workloads if case.evidence.series else ():
        top = _find_top_holder(case, server)
        if top is None or not top[1].exhausts_limit(_NEARLY_FULL_RATIO):
            continue
        leaker, holder = top
        unhealthy = (
            w for w in case.workloads if server.ref in build_call_graph(case)[w.ref] and case.list_unhealthy_pods(w)
        )
        refused = list(unhealthy) if holder.exhausts_limit(_FULL_RATIO) else []
        finding = build_workload_finding(
            Cause.DATABASE_CONNECTIONS_EXHAUSTED,
            leaker,
            [],
            confidence=estimate(Basis.OBSERVED, "session counts"),
            summary=f"{server.name} allows {holder.limit}",
            evidence=[],
            facts={"dependency": server.name},
            affected=[leaker, server, *refused, *(pod for w in refused for pod in case.list_unhealthy_pods(w))],
        )
        yield _add_holder(finding, leaker, holder)


def attribute_to_session_holder(case: Case, finding: Finding, store: Workload) -> Finding:
    """Attribute the finding to the client that holds most sessions, if the exporter identifies one."""
    top = _find_top_holder(case, store)
    return _add_holder(finding, *top) if top is not None else finding


def _add_holder(finding: Finding, caller: Workload, holder: Holder) -> Finding:
    """Add the session holder and advice. A restart clears leaked transactions, but a large pool would refill."""
    if holder.leaks:
        detail = ", idle in open transactions"
        restart = f"kubectl rollout restart {caller.kind}/{caller.name} -n {caller.namespace}"
        advice = {
            "leaks": "true",
            "remedy": f"Restart the client: `{restart}`. Then set idle_in_transaction_session_timeout.",
        }
    else:
        detail, advice = (
            "",
            {"remedy": f"Reduce the connections of {caller.short_ref} with a smaller pool or PgBouncer."},
        )
    return replace(
        finding,
        object=caller.target,
        summary=Summary(f"{caller.ref} holds {holder.count} of {holder.total} sessions{detail}", finding.summary),
        evidence=(holder.citation, *finding.evidence),
        facts={**finding.facts, **advice, "avoid": "restarting the database or the refused clients"},
        affected=finding.affected | {caller.ref},
    )


def _find_top_holder(case: Case, server: Workload) -> tuple[Workload, Holder] | None:
    """Find the client that holds most sessions of a PostgreSQL database.

    A standalone exporter may monitor any database. It applies only to the namespace's sole PostgreSQL, and only to
    clients of that database.
    """
    if stores.detect_datastore(server) != "postgresql":
        return None
    workloads = {w.name: w for w in case.workloads if w.namespace == server.namespace and w is not server}
    is_only_database = not any(stores.detect_datastore(w) == "postgresql" for w in workloads.values())
    database_pods = {fields.name(pod) for pod in server.pods}
    candidates = (
        holder for holder in find_session_holders(case.evidence, server.namespace) if holder.name in workloads
    )
    clients = (
        holder
        for holder in candidates
        if holder.exporter in database_pods
        or (is_only_database and server.ref in build_call_graph(case)[workloads[holder.name].ref])
    )
    top = max(clients, key=lambda holder: holder.count, default=None)
    return (workloads[top.name], top) if top is not None else None
