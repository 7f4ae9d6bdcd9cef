"""The plan that a Runbook yields for a stored Incident or a bundle."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from incident_agents._voters.alert_series import find_named_owner
from incident_agents._voters.preflight import RulebookReader
from incident_agents._voters.symptom_matches import NO_CAUSE, match_symptoms
from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._cli.investigate.scopes import choose_namespace
from incident_commander._cli.runbook.overlay import OverlayCluster
from incident_commander._cli.work.exported import load_exported_incident
from incident_commander._cli.work.files import read_objects
from incident_commander._cli.work.gather import Addresses, open_prometheus
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.cluster import BundleCluster
from incident_commander._facts.bundles.dump.loader import open_bundle
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.intake.severity import get_severity
from incident_commander._facts.intake.target import find_alert_targets
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.planning.planner import (
    derive_candidates,
    explain_mismatch,
    list_drained_pods,
    list_targets,
)
from incident_commander._fixes.planning.symptoms import (
    apply_default_target,
    build_symptom,
    list_matching_alerts,
    needs_symptom,
)
from incident_commander._fixes.planning.template import SymptomMatch
from incident_commander.api.custom_fields import assume_listed
from incident_commander.api.incident import Incident, IncidentSpec, IncidentStatus
from incident_commander.api.meta import Model, ObjectMeta
from incident_commander.api.plan import Plan
from incident_commander.api.policy import Mode
from incident_commander.api.runbook import Runbook
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal


@dataclass(frozen=True, slots=True)
class Request:
    """The sources of a preview. ``incident`` is a name in the cluster, or a file."""

    incident: str | Path | None
    bundle: Path | None
    addresses: Addresses
    operator_namespace: str


class Preview(Model):
    """A plan, or the reason why there is none."""

    plan: Plan | None = None
    reason: str | None = None
    message: str | None = None
    notes: list[str] = []


async def preview_plans(
    context: CommandContext, request: Request, runbooks: Sequence[Runbook], manifests: Sequence[Object]
) -> list[Preview]:
    """Plan each Runbook on its own. Raises ``IncidentCommanderError`` if a source cannot be read."""
    base: Cluster | None = None
    incidents: list[Incident] = []
    namespace, now = context.namespace or None, context.now()
    if isinstance(request.incident, str):
        base, incidents = context.cluster, [(await context.incident(request.incident))[1]] * len(runbooks)
    elif request.incident is not None:
        incidents = [load_exported_incident(request.incident, None, namespace, f"read {request.incident}")] * len(
            runbooks
        )
        manifests = [*read_objects(request.incident), *manifests]
    if request.bundle is not None:
        context.set_operation(f"read the bundle {request.bundle}")
        bundle = open_bundle(request.bundle, namespace)
        base, now = BundleCluster(bundle), bundle.captured_at
        incidents = incidents or [await _build_incident(bundle, namespace, runbook) for runbook in runbooks]
    context.set_operation("read the objects that the plan needs", namespace)
    cluster, previews = OverlayCluster(base, manifests), []
    for incident, runbook in zip(incidents, runbooks, strict=True):
        try:
            previews.append(await _derive_plan(cluster, request, incident, runbook, now))
        except Refusal as refusal:
            is_missing = base is None and refusal.reason == "TargetNotFound"
            notes = ["pass the object's manifest as another file, or use --bundle"] if is_missing else []
            previews.append(Preview(reason=refusal.reason, message=str(refusal), notes=notes))
    return previews


async def _build_incident(bundle: Bundle, requested: str | None, runbook: Runbook) -> Incident:
    """Build a diagnosed Incident from the first of the bundle's alerts that the Runbook names."""
    namespace, target = choose_namespace(bundle, requested), bundle.target
    alerts = [alert for alert in bundle.alerts() if find_alert_targets(alert).namespace == namespace]
    alerts = sorted(alerts, key=lambda alert: alert.name not in runbook.spec.match.alerts)[:1]
    if target is None and alerts:
        evidence = await asyncio.to_thread(read_evidence, bundle, namespace=namespace)
        target = find_named_owner(evidence, find_alert_targets(alerts[0]))
    hypotheses = []
    if runbook.spec.match.causes:
        workup = await asyncio.to_thread(diagnose_bundle, bundle, target=target, namespace=namespace)
        hypotheses = workup.diagnosis.hypotheses
    severity = get_severity(alerts[0].labels if alerts else {})
    return Incident(
        metadata=ObjectMeta(name="preview", namespace=namespace, uid="preview"),
        spec=IncidentSpec(
            alerts=alerts, severity=severity, target_ref=target or next((h.object for h in hypotheses), None)
        ),
        status=IncidentStatus(hypotheses=hypotheses),
    )


async def _match(request: Request, incident: Incident, runbook: Runbook, now: datetime) -> Sequence[Hypothesis]:
    """Return the hypotheses to plan for, assuming the symptom if there is no Prometheus. Raises ``Refusal``."""
    status = incident.status
    hypotheses = status.hypotheses if runbook.spec.match.causes and status.hypotheses else [NO_CAUSE]
    if not (fitting := [h for h in hypotheses if not explain_mismatch(incident, h, runbook)]):
        raise Refusal("NoMatch", explain_mismatch(incident, hypotheses[0], runbook))
    if not needs_symptom(runbook):
        return fitting
    if not request.addresses.prometheus:
        namespace = None if incident.metadata.namespace == request.operator_namespace else incident.metadata.namespace
        symptom = build_symptom(runbook, list_matching_alerts(incident, runbook)[0], namespace)
        return [SymptomMatch(**dict(h), runbook=runbook.metadata.name, symptom=symptom) for h in fitting]
    at = status.started_at if status.phase.terminal and status.started_at else now
    async with open_prometheus(request.addresses) as metrics:
        matches, declined = await match_symptoms(metrics, incident, fitting, [runbook], request.operator_namespace, at)
    if declined:
        raise Refusal(declined[0].reason, declined[0].message)
    return matches


async def _derive_plan(
    cluster: Cluster, request: Request, stored: Incident, runbook: Runbook, now: datetime
) -> Preview:
    """Plan as if the Incident had no earlier attempt, and list the guards' objections. Raises ``Refusal``."""
    stored = apply_default_target(stored, runbook)
    hypotheses = await _match(request, stored, runbook, now)
    incident = stored.model_copy(update={"status": IncidentStatus(hypotheses=stored.status.hypotheses)})
    changes = Memory(cluster, lambda: now, request.operator_namespace)
    refs = list_targets(incident, hypotheses, [runbook], ())
    listed = assume_listed((ref, step.parameters) for ref in refs for step in runbook.spec.steps)
    reader = RulebookReader(cluster, request.operator_namespace, changes=changes, custom_fields=listed)
    rulebook = await reader.read(incident, refs, now, with_job_templates=True)
    if pods := list_drained_pods(incident, hypotheses, [runbook], (), rulebook.situations):
        rulebook = await reader.read(incident, [*refs, *pods], now)
    candidates = derive_candidates(
        incident=incident,
        hypotheses=hypotheses,
        runbooks=[runbook],
        situations=rulebook.situations,
        policy=rulebook.policy,
        now=now,
        tried=(),
    )
    if not candidates.plans:
        raise Refusal(candidates.declined[0].reason, candidates.declined[0].message)
    plan = candidates.plans[0]
    notes = [f"guard {verdict.guard} would block it: {verdict.message}" for verdict in rulebook.objections(plan)]
    if listed.entries:
        notes.append("assumed that the chart value customResourceFields lists the field")
    if rulebook.mode is Mode.OBSERVE:
        notes.append("no policy in mode Approve or Auto was found, so the plan would only be recommended")
    if plan.symptom and not request.addresses.prometheus:
        notes.append(f"assumed that {plan.symptom.description}; pass --prometheus-url to measure it")
    return Preview(plan=plan, notes=notes)
