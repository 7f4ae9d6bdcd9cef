"""Compare the changes of dependencies in the namespace group with a failure. Only their owners can revert them."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_agents._diagnosis.attribution.failures import MAX_PROBE_DELAY, Breakdown, Failure
from incident_agents._diagnosis.attribution.outages import Outage, list_dependants
from incident_agents._diagnosis.attribution.request_facts import is_abrupt
from incident_agents._diagnosis.attribution.suspect import Observation, Suspect
from incident_agents._diagnosis.attribution.traffic import find_traffic_change
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.finding import Finding, build_workload_finding
from incident_agents._diagnosis.onset import MAX_ALERT_DELAY
from incident_commander._core.tables.attribution.facts import Alternative, Harm, Link, Reach, Revert, Timing
from incident_commander._core.tables.cause import facts as causes
from incident_commander._facts.changes.timing import compare_with_step
from incident_commander._facts.workloads.shared_changes import SharedChange
from incident_commander.api.causes import Cause
from incident_commander.api.forwarding import REMOTE_SERVICE_FACT, list_own_alerts

_CALLER_CAUSES = (Cause.APPLICATION_ERROR, Cause.APP_NOT_ANSWERING, Cause.DEPENDENCY_DOWN, Cause.DEPENDENCY_SLOW)
"""The causes that a failing dependency produces in its callers."""


def list_shared_suspects(case: Case, failure: Failure, findings: Sequence[Finding]) -> list[Suspect]:
    """Return the shared changes on the failure's path with their facts. ``findings`` are the confident ones."""
    return [
        Suspect(shared.change, failure, shared=shared).observe(_observe(case, failure, shared, findings))
        for shared in case.evidence.shared_changes
        if shared.caller in failure.path
    ]


def is_effect_of_shared(case: Case, shared: SharedChange, finding: Finding) -> bool:
    """Return True if a finding only describes how the callers fail, and blames no other dependency."""
    callers, called = list_dependants(case, frozenset({shared.caller})), shared.route[0][1]
    names = {called, *(ref.rpartition("/")[2] for ref in callers)}
    dependency = re.split("[.:]", finding.facts.get("dependency", called))[0]
    is_about_callers = finding.object is None or str(finding.object) in callers
    is_same_dependency = dependency in names and "externalHost" not in finding.facts
    return finding.cause in _CALLER_CAUSES and is_about_callers and is_same_dependency


def explain_shared(case: Case, suspect: Suspect, shared: SharedChange) -> Finding:
    """Build the finding about the caller. It lists no writes, so nothing is planned in the caller's namespace."""
    failure, change, (namespace, name) = suspect.failure, suspect.change, shared.route[-1]
    caller, is_dated = case.by_ref[shared.caller], suspect.facts.timing is Timing.AT_ONSET
    through = "".join(f", through Service {hop} in namespace {where}" for where, hop in shared.route[:-1])
    cause = f"{shared.describe()} at {change.at:%H:%M}Z; {caller.short_ref} calls its Service {name}{through}"
    cause += ", which has no ready endpoint" if shared.is_down and not through else ""
    cause += f"; {suspect.doubt}" if suspect.doubt else ""
    basis = Basis.OBSERVED if shared.is_down else Basis.CIRCUMSTANTIAL
    finding = build_workload_finding(
        Cause.HARMFUL_CHANGE,
        failure.workload or caller,
        confidence=estimate(basis, isinstance(failure, Outage), timing=is_dated, alternatives=1),
        summary=f"{failure.describe()}, {'after' if shared.is_down else 'possibly because'} {cause}",
        evidence=filter(None, [failure.cite()]),
    )
    remedy = f"Ask the owners of namespace {namespace} to revert their change."
    if case.incident is not None and list_own_alerts(case.incident.spec.alerts):
        remedy += " They get an Incident with this alert, under their own policy."
    facts = {
        "changedBy": f"{change.author or 'a client'} in namespace {namespace}",
        "remedy": remedy,
    }
    comparison = causes.CauseFacts(
        path=causes.Path.DIRECT,
        timing=causes.Timing.CHANGED,
        basis=causes.Basis.OBSERVED if shared.is_down else causes.Basis.CIRCUMSTANTIAL,
    )
    finding = replace(finding, facts=facts, explanation=cause, coincides=True, comparison=comparison)
    return mark_for_forwarding(replace(finding, shared_change=shared), shared)


def mark_for_forwarding(finding: Finding, shared: SharedChange) -> Finding:
    """Name the Service whose owners get the alert. The fact comes first, because their number is limited."""
    return replace(finding, facts={REMOTE_SERVICE_FACT: "/".join(shared.route[-1]), **finding.facts})


def _observe(case: Case, failure: Failure, shared: SharedChange, findings: Sequence[Finding]) -> Iterator[Observation]:
    yield from ((Link.PATH, ""), (Revert.RESTORE, ""), (shared.content, ""))
    if not shared.is_down:
        yield Reach.UNCERTAIN, "only the timing links the change to the failure"
    effects = [finding for finding in findings if is_effect_of_shared(case, shared, finding)]
    if isinstance(failure, Outage):
        yield compare_with_step(shared.change, failure.onset, is_abrupt=is_abrupt(failure)), ""
        yield (Harm.REQUESTS if failure.symptom.quantity.is_service_level else Harm.INDIRECT), ""
        if traffic := find_traffic_change(failure):
            yield Alternative.CERTAIN, traffic
    elif isinstance(failure, Breakdown):
        onset = (failure.onset - MAX_PROBE_DELAY).timestamp(), failure.onset.timestamp()
        yield from ((compare_with_step(shared.change, onset, is_abrupt=True), ""), (Harm.PODS, ""))
        if failure.at_start and not shared.is_down:
            yield Reach.MISFITS, "only new pods fail"
    elif failure.alerts and (effects or shared.is_down):
        age = min(alert.starts_at for alert in failure.alerts) - shared.change.at
        is_recent = shared.change.effective and 0 <= age.total_seconds() <= MAX_ALERT_DELAY.total_seconds()
        yield from ((Timing.UNDATED if is_recent else Timing.OUTLIVED, ""), (Harm.INDIRECT, ""))
    for finding in findings:
        if finding not in effects and not finding.coincides and finding.affected & failure.path:
            strength = Alternative.FINDING if finding.cause.record.inferred else Alternative.LIKELY
            yield strength, f"another finding ({finding.cause.label}) would also explain the failure"
