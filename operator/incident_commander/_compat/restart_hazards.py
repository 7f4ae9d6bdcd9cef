"""Deprecated checks of preventive restarts. Use ``planning.replacement``."""

from __future__ import annotations

from collections.abc import Iterable

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.planning.prevention import is_preventive
from incident_commander.api.incident import Incident
from incident_commander.api.plan import ActionName, Plan


def explain_restart_hazards(incident: Incident, plan: Plan, objects: Iterable[Object]) -> str | None:
    """Return the first hazard of a preventive plan's restarts, or None."""
    if not is_preventive(incident, plan):
        return None
    restarted = {step.target.uid for step in plan.steps if step.action is ActionName.RESTART_ROLLOUT}
    hazards = (find_restart_hazard(obj) for obj in objects if fields.text(obj, "metadata", "uid") in restarted)
    return next(filter(None, hazards), None)


def find_restart_hazard(workload: Object) -> str | None:
    """Return how replacing the workload's pods could lose work or deploy other code, or None."""
    template = fields.mapping(workload, "spec", "template")
    if pods.is_marked_do_not_disrupt(template):
        return f"the pods of {reference(workload)} are marked do-not-disrupt"
    for container in pods.containers(template):
        tag = fields.text(container.spec, "image").rpartition("/")[2].partition(":")[2]
        if tag in ("", "latest"):
            return f"container {container.name} uses the tag latest, so a restart may pull a different image"
    return None
