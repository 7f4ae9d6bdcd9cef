"""Refusal of a proposed fix that no measurement could show to work. Verification judges all others. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping

from incident_commander.actions._patch.effects import is_low_risk
from incident_commander.actions.action import Situation
from incident_commander.api.plan import Plan, Step, Verb
from incident_commander.errors import Refusal
from incident_commander.evidence.kube import fields
from incident_commander.planning.replacement._references import predict_workload
from incident_commander.ports import Object

_IDLE_COMMAND = re.compile(r"(?:\S*sh -c )?(?:exec )?(?:\S*/)?(?:sleep \w+|tail -f /dev/null|pause|true)")
_MONITORING_IMAGE = re.compile(
    r"(?:^|/)(?:prometheus|alertmanager|vmagent|vmalert|kube-state-metrics|[\w.-]+[-_]exporter)(?:[:@][^/]*)?$"
)
_MONITORING_CONFIG = re.compile(r"^[ -]*(?:prober|scrape_configs|expr):", re.MULTILINE)


def require_verifiable(plan: Plan, situations: Mapping[str, Situation]) -> None:
    """Raise ``Refusal`` if a proposed fix stops the application or edits the monitoring that would judge it."""
    for step in plan.steps:
        if step.verb is Verb.PATCH and (effect := _describe_hiding(step, situations[str(step.target)].target)):
            raise Refusal(
                "HidesSymptom",
                f"the change to {step.target.short_ref} {effect}, so no measurement could show that it works. "
                "If it is intended, make it with kubectl",
            )


def _describe_hiding(step: Step, target: Object) -> str:
    if any((op.path, op.value) == ("/spec/replicas", "0") for op in step.operations):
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
