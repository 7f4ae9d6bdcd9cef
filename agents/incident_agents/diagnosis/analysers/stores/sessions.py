"""One workload holds most sessions of a database."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.finding import Finding, of_workload
from incident_agents.diagnosis.topology import stores
from incident_agents.diagnosis.topology.calls import calls
from incident_agents.diagnosis.workload import Workload
from incident_commander.api.causes import Cause
from incident_commander.evidence import fields
from incident_commander.evidence.sessions import Holder, holders

_NEARLY, _FULL = 0.8, 0.9
"""Of max_connections; the last ones are kept for superusers."""
_SURE = 84


def leaked(case: Case) -> Iterator[Finding]:
    """By the exporter alone, for those who read no logs, and before anybody is refused."""
    for store in case.workloads if case.evidence.series else ():
        found = _held(case, store)
        if found is None or not found[1].fills(_NEARLY):
            continue
        leaker, held = found
        sick = (w for w in case.workloads if store.ref in calls(case)[w.ref] and case.sick_of(w))
        refused = list(sick) if held.fills(_FULL) else []
        full = of_workload(
            Cause.DATABASE_CONNECTIONS_EXHAUSTED,
            leaker,
            [],
            confidence=_SURE,
            summary=f"{store.name} allows {held.limit}",
            evidence=[],
            facts={"dependency": store.name},
            about=[leaker, store, *refused, *(pod for w in refused for pod in case.sick_of(w))],
        )
        yield _told(full, leaker, held)


def with_holder(case: Case, finding: Finding, store: Workload) -> Finding:
    """The finding about whom the store's exporter names; as before where it names nobody."""
    found = _held(case, store)
    return _told(finding, *found) if found is not None else finding


def _told(finding: Finding, caller: Workload, held: Holder) -> Finding:
    """Transactions that stay open are a leak, which a restart ends. A large pool would only fill again."""
    if held.leaks:
        how = ", in transactions that it does not end"
        restart = f"kubectl rollout restart {caller.kind}/{caller.name} -n {caller.namespace}"
        advice = {"leaks": "true", "remedy": f"Restart it: {restart}. Then set idle_in_transaction_session_timeout."}
    else:
        how, advice = "", {"remedy": f"Let {caller.short} keep fewer: a smaller pool, or PgBouncer."}
    return replace(
        finding,
        object=caller.target,
        summary=f"{caller.ref} holds {held.count} of {held.total} sessions{how}: {finding.summary}",
        evidence=(held.cited, *finding.evidence),
        facts={**finding.facts, **advice, "avoid": "a restart of the database, or of those who get none"},
        about=finding.about | {caller.ref},
    )


def _held(case: Case, store: Workload) -> tuple[Workload, Holder] | None:
    """Find the client that holds most sessions of a PostgreSQL store.

    A standalone exporter may monitor any database. It applies only to the namespace's sole PostgreSQL, and only to
    clients of that store.
    """
    if stores.kind_of(store) != "postgresql":
        return None
    beside = {w.name: w for w in case.workloads if w.namespace == store.namespace and w is not store}
    only = not any(stores.kind_of(w) == "postgresql" for w in beside.values())
    own = {fields.name(pod) for pod in store.pods}
    named = (one for one in holders(case.evidence, store.namespace) if one.name in beside)
    clients = (one for one in named if one.exporter in own or (only and store.ref in calls(case)[beside[one.name].ref]))
    held = max(clients, key=lambda one: one.count, default=None)
    return (beside[held.name], held) if held is not None else None
