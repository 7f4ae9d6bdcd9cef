"""Refusal of a proposed fix that no measurement could show to work. Verification judges all others. Pure."""

import re
from collections.abc import Mapping
from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.metrics.service.pods import MEASURED_KINDS, measure_state
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.patch.effects import is_low_risk, stops_workload
from incident_commander._fixes.actions.restore.span import get_span
from incident_commander._fixes.actions.restore.zero_replicas import has_other_backends
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander._fixes.planning.replacement.references import predict_workload
from incident_commander.api.plan import Plan, Step, Verb
from incident_commander.errors import Refusal

_IDLE_COMMAND = re.compile(r"(?:\S*sh -c )?(?:exec )?(?:\S*/)?(?:sleep \w+|tail -f /dev/null|pause|true)")
_MONITORING_IMAGE = re.compile(
    r"(?:^|/)(?:prometheus|alertmanager|vmagent|vmalert|kube-state-metrics|[\w.-]+[-_]exporter)(?:[:@][^/]*)?$"
)
_MONITORING_CONFIG = re.compile(r"^[ -]*(?:prober|scrape_configs|expr):", re.MULTILINE)
_PROBE_STRENGTHS = {"tcpSocket": 1, "exec": 2, "httpGet": 3, "grpc": 3}


def require_backends_kept(plan: Plan, situations: Mapping[str, Situation]) -> None:
    """Raise ``Refusal`` if a Runbook stops a backend. Only for a FixProposal are the remaining ones measured.

    The revert of a workload's creation may stop it, if a diagnosis blames that creation.
    """
    for step in filter(stops_workload, () if plan.fix_proposal else plan.steps):
        if has_other_backends(situations[str(step.target)]) and (plan.is_standing_fix or get_span(step) is None):
            message = f"a Runbook cannot scale {step.target.short_ref} to zero; propose that as a fix"
            raise Refusal("BelowHealthyFloor", message)


def require_verifiable(plan: Plan, situations: Mapping[str, Situation]) -> None:
    """Raise ``Refusal`` if a proposed fix stops the application or edits the monitoring that would judge it."""
    for step in plan.steps:
        if step.verb is Verb.PATCH and (effect := _describe_hiding(step, situations[str(step.target)])):
            raise Refusal(
                "HidesSymptom",
                f"the change to {step.target.short_ref} {effect}, so no measurement could show that it works. "
                "If it is intended, a user must make the change",
            )
        if step.is_patch and _unblocks_failing_rollout(step, situations[str(step.target)], plan.issued_at):
            raise Refusal(
                "HidesSymptom",
                f"the change weakens a readiness probe of {step.target.short_ref}, so its failing revision would "
                "replace the pods that still serve, and no undo brings those back. Fix or roll back the release",
            )


def _unblocks_failing_rollout(step: Step, situation: Situation, now: datetime) -> bool:
    """Return True if the step gives a stalled rollout a weaker probe than both it and the serving pods have."""
    target = situation.target
    after = predict_workload([step], target)
    if step.target.kind not in MEASURED_KINDS or not weakens_probes(target, after):
        return False
    state, ready = measure_state(target, situation.related, now), filter(pods.is_ready, list_active_pods(situation))
    is_stalled = bool(state.failure) and state.serving > state.updated_serving
    return is_stalled and all(weakens_probes({"spec": {"template": pod}}, after) for pod in ready)


def weakens_probes(before: Object, after: Object) -> bool:
    """Return True if a workload's readiness probe was removed or got a weaker type."""
    probes = _map_probes(after)
    return any(_rate_probe(probes.get(name, {})) < _rate_probe(old) for name, old in _map_probes(before).items())


def _rate_probe(probe: Object) -> int:
    return sum(_PROBE_STRENGTHS.get(key, 0) for key in probe)


def _map_probes(workload: Object) -> dict[str, Object]:
    containers = fields.items(workload, "spec", "template", "spec", "containers")
    return {fields.text(container, "name"): fields.mapping(container, "readinessProbe") for container in containers}


def _describe_hiding(step: Step, situation: Situation) -> str:
    target = situation.target
    if stops_workload(step) and not has_other_backends(situation):
        return "scales it to zero"
    if is_low_risk(step):
        return ""
    before, after = (
        fields.items(obj, "spec", "template", "spec", "containers")
        for obj in (target, predict_workload([step], target))
    )
    if sum(map(_is_idle, after)) > sum(map(_is_idle, before)):
        return "replaces the application with an idle command"
    images = (fields.text(container, "image") for container in before if container not in after)
    files = fields.strings(target, "data").values()
    if any(map(_MONITORING_IMAGE.search, images)) or any(map(_MONITORING_CONFIG.search, files)):
        return "edits a prober, an exporter or Prometheus' configuration"
    return ""


def _is_idle(container: Object) -> bool:
    command, arguments = (fields.get_strings(container, name) for name in ("command", "args"))
    return any(_IDLE_COMMAND.fullmatch(" ".join(words)) for words in (command, [*command, *arguments]))
