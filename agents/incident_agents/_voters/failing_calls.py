"""Name the Services in other namespaces that an Incident's alerts are forwarded to, or that were not read. Pure."""

from collections import Counter
from contextlib import closing

from incident_agents._diagnosis.brief import append_note
from incident_agents._diagnosis.engine import build_case
from incident_agents._voters.group_dependencies import list_called_services, list_path_workloads
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.logs.addresses import parse_hosts
from incident_commander._facts.logs.heads import get_level
from incident_commander._facts.logs.levels import Level
from incident_commander._facts.logs.transcript import RECENCY_CURRENT
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander._facts.workloads.remote_services import resolve_remote_service
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.forwarding import LABEL_REPORTED_BY_CALLER, REMOTE_SERVICE_FACT, Consent, list_own_alerts
from incident_commander.api.incident import Incident
from incident_commander.api.statement import MAX_FACTS, MIN_CONFIDENCE, Diagnosis

_MIN_ERRORS = 3
_SYMPTOMS = frozenset({Cause.UNKNOWN, Cause.APPLICATION_ERROR, Cause.DEPENDENCY_DOWN, Cause.DEPENDENCY_SLOW})
"""Causes that a remote dependency may explain."""
_UNEXPLAINED = (Cause.UNKNOWN, Cause.APPLICATION_ERROR)
_MAX_ADDRESSES = 3


def mark_failing_call(evidence: Evidence, incident: Incident, diagnosis: Diagnosis) -> Diagnosis:
    """Add the remote Service to the top hypothesis, if there is no local cause and both namespaces consent.

    Failing calls to several Services suggest a fault of the caller or the network, so none is named.
    """
    namespace = evidence.namespace or ""
    consent = Consent(evidence.list_objects(kinds.NAMESPACE), {namespace: evidence.group_namespaces})
    is_forwardable = incident.spec.target_ref is not None and list_own_alerts(incident.spec.alerts)
    may_report = namespace in consent.managed and len(consent.managed) > 1
    if not (namespace in consent.callers or may_report) or not is_forwardable or not diagnosis.hypotheses:
        return diagnosis
    top, *others = diagnosis.hypotheses
    is_marked = any(REMOTE_SERVICE_FACT in hypothesis.facts for hypothesis in diagnosis.hypotheses)
    if is_marked or (top.cause not in _SYMPTOMS and top.confidence >= MIN_CONFIDENCE):
        return diagnosis
    services = _list_failing_services(evidence, str(top.object))
    if len(services) != 1:
        return diagnosis
    callee, name = services[0]
    if consent.allows(namespace, callee):
        note = f"calls to Service {name} fail, so the alert is forwarded to namespace {callee}"
    elif consent.allows_report(namespace, callee):
        note = f"if Service {name} has no ready pod, its owners get an Incident"
    else:
        return diagnosis
    facts = dict([*top.facts.items()][: MAX_FACTS - 1]) | {REMOTE_SERVICE_FACT: f"{callee}/{name}"}
    top = append_note(top.model_copy(update={"facts": facts}), note)
    return diagnosis.model_copy(update={"hypotheses": [top, *others]})


def name_uninspected_services(evidence: Evidence, diagnosis: Diagnosis) -> Diagnosis:
    """Add the Services outside the group that the target is configured to call, if no local cause is known.

    Only the Service and its namespace are taken from an address, so no credential, path or query can appear.
    """
    leads = (h for h in diagnosis.hypotheses if h.confidence >= MIN_CONFIDENCE or h.cause is Cause.UNKNOWN)
    lead = next(leads, None)
    if diagnosis.healthy or lead is None or lead.cause not in _UNEXPLAINED:
        return diagnosis
    inspected = {evidence.namespace, *evidence.group_namespaces}
    with closing(build_case(evidence, None, evidence.captured_at)) as case:
        called = [service for caller in list_path_workloads(case) for service in list_called_services(case, caller)]
    addresses = [
        f"{name}.{namespace}"
        for namespace, name in dict.fromkeys(called)
        if namespace not in inspected
        and (namespace, name) not in evidence.shared_health
        and resolve_remote_service(evidence, f"{name}.{namespace}")
    ]
    if not addresses:
        return diagnosis
    names = format_names(addresses, _MAX_ADDRESSES)
    note = f"the settings name {names}, which could not be inspected outside a namespace group"
    hypotheses = [append_note(h, note) if h is lead else h for h in diagnosis.hypotheses]
    return diagnosis.model_copy(update={"hypotheses": hypotheses})


def require_owners_approval(incident: Incident, diagnosis: Diagnosis) -> Diagnosis:
    """Put every fix behind approval while only another namespace reports the failure."""
    if LABEL_REPORTED_BY_CALLER not in incident.metadata.labels or incident.spec.alerts:
        return diagnosis
    doubt = {"unproven": "only a caller in another namespace reports this failure"}
    marked = [
        h.model_copy(update={"facts": dict([*(doubt | h.facts).items()][:MAX_FACTS])}) for h in diagnosis.hypotheses
    ]
    return diagnosis.model_copy(update={"hypotheses": marked})


def _list_failing_services(evidence: Evidence, suspect: str) -> list[tuple[str, str]]:
    """Return the remote Services in the ongoing errors of the target and of the suspected workload."""
    errors: Counter[tuple[str, str] | None] = Counter()
    names = tuple(f".{obj['metadata']['name']}" for obj in evidence.list_objects(kinds.NAMESPACE))
    with closing(build_case(evidence, None, evidence.captured_at)) as case:
        for workload in (w for w in case.workloads if w.ref in case.target_refs or w.ref == suspect):
            # A pod that exits on the first failed call logs it only once.
            weight = _MIN_ERRORS if case.list_unhealthy_pods(workload) else 1
            for log in case.listen_to(workload):
                for group in log.iter_containing(names):
                    if get_level(group.line) >= Level.ERROR and log.recency(group.last) >= RECENCY_CURRENT:
                        for address in parse_hosts(group.line):
                            errors[resolve_remote_service(evidence, address.host)] += weight * group.count
    return [service for service, count in errors.items() if service is not None and count >= _MIN_ERRORS]
