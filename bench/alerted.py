"""Restricts a bundle to the operator's view: the first alert's target and the logs it would fetch."""

from collections.abc import Sequence
from dataclasses import replace

from incident_agents._diagnosis.case import filter_problem_alerts
from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_commander._core.ports import Object
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.collect.log_selection import find_called_pods, select_logs
from incident_commander._facts.collect.scope import DEFAULT_LIMITS
from incident_commander._facts.intake.target import get_candidates
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.listing import SYSTEM
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.logs import ingress_controllers
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds
from incident_commander.api.incident import Alert, Incident, IncidentSpec
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.names import OPERATOR_NAMESPACE


def as_alerted(bundle: Bundle, beside: Sequence[Alert]) -> Workup | None:
    """Diagnose the bundle as the operator would, or return None if no alert names one of its objects.

    All objects, series and notes stay available, so the result is slightly optimistic.
    """
    evidence = read_evidence(bundle)
    alerts = list(filter_problem_alerts(evidence.alerts or beside)[:1])
    named = _find_alert_target(Topology(evidence.objects), alerts[0]) if alerts else None
    if named is None:
        return None
    target, target_pods = build_target_ref(named), list_pods(named, evidence.objects)
    namespace = target.namespace or OPERATOR_NAMESPACE
    seen = [
        pod
        for pod in evidence.list_objects(kinds.POD)
        if fields.namespace(pod) in (namespace, SYSTEM) or pod in target_pods
    ]
    if any(fields.namespace(ingress) == namespace for ingress in evidence.list_objects(kinds.INGRESS)):
        seen += [
            pod
            for pod in ingress_controllers.list_controllers(evidence.list_objects(kinds.POD), namespace)
            if pod not in seen
        ]
    called = [pod for pod in find_called_pods(target_pods, evidence.objects) if pod in seen]
    read = {
        (source.namespace, source.pod)
        for source in select_logs(seen, target_pods, True, DEFAULT_LIMITS, namespace, called)[0]
    }
    logs = ingress_controllers.filter_logs_to_namespace(
        [log for log in evidence.logs if (log.namespace, log.pod) in read], evidence.objects, namespace
    )
    incident = Incident(
        metadata=ObjectMeta(name="case", namespace=namespace), spec=IncidentSpec(alerts=alerts, target_ref=target)
    )
    return run_diagnosis(replace(evidence, target=target, logs=tuple(logs)), incident, evidence.captured_at)


def _find_alert_target(topology: Topology, alert: Alert) -> Object | None:
    """Return the top-level controller of the first existing object that the alert names."""
    named = get_candidates(alert.labels)
    for ref in (*named.refs, *named.guesses):
        kind = kinds.find_kind(ref.api_version, ref.kind)
        if kind is not None and (found := topology.find(kind, ref.namespace, ref.name)) is not None:
            return topology.top(found)
    return None
