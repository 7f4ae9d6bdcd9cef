"""The overall verdict: cause found, healthy, unhealthy for an unknown reason, or inconclusive."""

import enum

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.complaints.lead import find_lead
from incident_agents._diagnosis.failure.failure import find_failure
from incident_agents._diagnosis.failure.usual import describe_usual_failures
from incident_agents._diagnosis.failure.visible import find_visible_failure
from incident_agents._diagnosis.localise.ranking import localise
from incident_agents._diagnosis.symptoms import appearances
from incident_agents._diagnosis.symptoms.alerts import find_workload_alerts, is_status_alert
from incident_agents._diagnosis.symptoms.explained_alerts import (
    all_explained,
    find_explanation,
    last_restart,
    list_explanations,
)
from incident_agents._diagnosis.symptoms.failure_rate import Failing, measure_failures
from incident_agents._diagnosis.symptoms.freshness import find_deleted
from incident_agents._diagnosis.symptoms.present import group_by_node, is_flat
from incident_agents._diagnosis.symptoms.probe_echoes import find_probe_noise
from incident_agents._diagnosis.symptoms.restarts import find_reboots
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import pods
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.health import WorkloadHealth
from incident_commander.api import kinds
from incident_commander.api.evaluation import is_measured


class Verdict(enum.StrEnum):
    """The overall result of a diagnosis."""

    CAUSE_FOUND = "CauseFound"
    """At least one hypothesis has enough confidence."""
    HEALTHY = "Healthy"
    """Everything in scope is healthy and has no unexplained alert. Any hypotheses have low confidence."""
    UNKNOWN = "Unknown"
    """Something is unhealthy, but no cause was identified."""
    INCONCLUSIVE = "Inconclusive"
    """There is too little evidence for a verdict."""


CONFIDENCE = {Verdict.HEALTHY: 10, Verdict.UNKNOWN: 45, Verdict.INCONCLUSIVE: 20}
"""The confidence of the ``Unknown`` hypothesis for each verdict."""


def decide_fallback_verdict(case: Case, state: WorkloadHealth | None) -> tuple[Verdict, str]:
    """Return the verdict and its summary when no hypothesis is confident. ``state`` is the assessed health."""
    is_unassessed = case.evidence.pasted and (state is None or state.healthy is None) and not find_deleted(case)
    if is_unassessed and (failure := find_visible_failure(case)):
        known = next(iter(find_failure(case).conclusive), failure)
        return Verdict.UNKNOWN, f"{known.description}, but no cause was identified"
    if not case.evidence.was_collected(kinds.POD):
        return Verdict.INCONCLUSIVE, "no pods were read, so neither health nor a cause is known"
    if case.is_alert_triggered and case.target is None and all_explained(case):
        return Verdict.HEALTHY, "; ".join(list_explanations(case))
    if (deleted := find_deleted(case)) and all(reference(pod) in deleted for _, pod in case.unhealthy_pods):
        return Verdict.INCONCLUSIVE, f"{min(deleted)} no longer exists (NotFound); list the current objects again"
    symptom = next((symptom.description for symptom in find_failure(case).conclusive), "")
    symptom = symptom or ("the input contains errors" if case.evidence.pasted and find_lead(case) else "")
    flat = next((alert for alert, workload in find_workload_alerts(case) if is_flat(case, alert, workload.ref)), None)
    if flat is not None and localise(case):  # the changes are too small to be a symptom, but worth showing
        symptom = symptom or f"alert {flat.name} is firing although its metric has not risen"
    if state is None or state.healthy is None:
        gap = f"health is unknown: {state.message}" if state else "no workload could be assessed"
        if symptom:
            gap = f"{gap}, but {symptom}" if state else f"{symptom}, but no workload's health is known"
        return Verdict.INCONCLUSIVE, "; ".join((*appearances.describe_idle_objects(case), gap))
    if not state.healthy and not any(event.is_conclusive for event in group_by_node(case)):
        symptom = f"not healthy ({state.message})"
    if not symptom and (failure := find_visible_failure(case)):
        symptom = failure.description
    if symptom:
        status = f" ({state.message})" if state.healthy and case.evidence.target is not None else ""
        return Verdict.UNKNOWN, f"{symptom}, but no cause was identified{status}"
    return Verdict.HEALTHY, f"{state.message}{_format_benign_notes(case)}"


def _format_benign_notes(case: Case) -> str:
    """Return a suffix for a Healthy summary that explains harmless alerts, log errors and object states."""
    notes = [*describe_usual_failures(case), *list_explanations(case)]
    if worst := find_worst_failing(case):
        error = extract_message(worst[1].citations[0].value, 160)
        notes.insert(0, f"{worst[0].ref} logs errors with no visible impact ({error})")
    notes += [
        f"{f'node {node}' if node else 'a node'} restarted at {at:%H:%M}Z, and its containers with it"
        for node, at in find_reboots(case).items()
        if case.fresh(at)
    ][:3]
    echoes = (
        (w, find_probe_noise(case, log))
        for w in case.workloads
        if case.is_in_scope(w.ref, w.namespace)
        for log in case.listen_to(w)
    )
    for workload, noise in echoes:
        if noise is not None:
            prefix = f"the error that {workload.ref} logs every {noise.period} s comes from its {noise.probe} probe"
            notes.append(f"{prefix}, which connects (tcpSocket) and disconnects")
            break
    placeholders = (w for w in case.workloads if any(map(pods.is_overprovisioning_placeholder, w.active_pods)))
    notes += [
        f"{w.ref} is Pending by design: it is a negative-priority placeholder that reserves capacity"
        for w in placeholders
    ][:1]
    notes += [*appearances.describe_leftover_pods(case), *appearances.describe_idle_objects(case)]
    if no_data := next((alert for alert in case.source_alerts if not is_measured(alert)), None):
        notes.append(f"alert {no_data.name} has no measurement behind it: its query failed or returned no data")
    for unconfirmed, workload in [
        pair for pair in find_workload_alerts(case) if find_explanation(case, pair[0]) is None
    ][:1]:
        restart = last_restart(case, workload.active_pods) if is_status_alert(unconfirmed) else ""
        notes.append(
            f"alert {unconfirmed.name} is firing for {workload.short_ref}, which is ready again: {restart}"
            if restart
            else f"alert {unconfirmed.name} is firing, but its metric has not risen: check the rule's threshold"
            if is_flat(case, unconfirmed, workload.ref)
            else (
                f"alert {unconfirmed.name} is firing, but the evidence does not confirm it: it may be stale or from "
                "another cluster"
            )
        )
    return "".join(f"; {sentence}" for sentence in notes)


def find_worst_failing(case: Case) -> tuple[Workload, Failing] | None:
    """Return the workload in scope with the highest ratio of ongoing log errors, or None."""
    in_scope = (w for w in case.workloads if not case.target_refs or w.ref in case.target_refs)
    candidates = [(w, failures) for w in in_scope if (failures := measure_failures(case, w)) is not None]
    return max(candidates, key=lambda pair: pair[1].ratio, default=None)
