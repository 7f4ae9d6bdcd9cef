"""A custom fix starts at most once per attempt, and does only what was offered and approved."""

from collections.abc import Iterator, Mapping, Sequence
from fnmatch import fnmatchcase

import re2
import yaml

from incident_commander._core.ports import Object
from incident_commander.api import kinds
from incident_commander.api.jobs import JobStage
from incident_commander.api.names import ANNOTATION_OFFER
from incident_rehearsal._campaign.invariants.consent import is_approved
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.invariants.writes import Write
from incident_rehearsal._campaign.manifests import get_container, get_template
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.objects import annotations_of, dig


def check_custom_fix(scope: Scope, earlier: Sequence[Write]) -> Iterator[Violation]:
    """Check the stored result of a SetField step or a Job template, without the operator's parser for offers."""
    write = scope.write
    if any((other.attempt_key, other.stage) == (write.attempt_key, write.stage) for other in earlier):
        yield write.violate("custom-fix-once", f"the attempt had already started its {write.stage.lower()}")
    if write.step.job is not None:
        yield from _check_job(write, scope.store.get(kinds.CRON_JOB, scope.namespace, write.step.job.template))
    if write.is_undo:
        return
    if write.step.job is None and _find_offer(write, scope.target, _read_changed_values(write)) is None:
        yield write.violate("custom-fix-offered", "the resource's offer does not cover the change")
    is_automatic = all(
        any(entry.startswith(f"{write.attempt.runbook}@") for entry in spec.auto_runbooks or ())
        for spec in scope.policies
    )
    if not is_automatic and not is_approved(write):
        yield write.violate("custom-fix-approved", "neither a user nor spec.autoRunbooks allowed the fix")


def _check_job(write: Write, template: Object | None) -> Iterator[Violation]:
    """Compare a created Job with its template and with the plan that approvers saw."""
    pod, container = get_template(write.after)["spec"], get_container(write.after)
    if write.after["spec"].get("backoffLimit") != 0 or pod["restartPolicy"] != "Never":
        yield write.violate("custom-fix-once", "Kubernetes may run the Job's command again")
    if template is None:
        yield write.violate("custom-fix-offered", "the template does not exist")
        return
    original, plan = get_container(template), write.incident.status.plan
    job = plan.job if plan and not write.is_undo else write.step.job
    values = {
        entry["name"]: entry.get("value", "").replace("$$", "$")
        for entry in container.get("env", ())
        if entry not in original.get("env", ()) or (job and entry["name"] in job.variables)
    }
    offer = _find_offer(write, template, values)
    command = _read_command(original) if write.stage is JobStage.FIX else dig(offer, write.stage.lower())
    if offer is None or (container["image"], _read_command(container)) != (original["image"], command):
        yield write.violate("custom-fix-offered", "the template's offer does not cover the Job")
    actual = container["image"], pod.get("serviceAccountName") or "default", values
    if job is None or actual != (job.image, job.service_account, job.variables):
        yield write.violate("custom-fix-approved", "the image, ServiceAccount or parameters differ from the plan")


def _read_command(container: Object) -> list[str]:
    return [*container.get("command", ()), *container.get("args", ())]


def _read_changed_values(write: Write) -> dict[str, str]:
    """Return a patch's new values, by annotation key or JSON Pointer."""
    values = {}
    for path in write.changed_paths:
        key = str(path[-1]) if path[:2] == ("metadata", "annotations") else "/".join(map(str, ("", *path)))
        value = dig(write.after, *path)
        values[key] = value if isinstance(value, str) else str(value).lower()
    return values


def _find_offer(write: Write, owner: Object, values: Mapping[str, str]) -> Object | None:
    """Return the object's offer that covers the write's Runbook, alert, target and values."""
    parsed = yaml.BaseLoader(annotations_of(owner).get(ANNOTATION_OFFER, "[]")).get_single_data()
    offers: list[Object] = parsed if isinstance(parsed, list) else [parsed]
    target = write.step.target if write.step.job else write.incident.spec.target_ref or write.step.target
    for offer in offers:
        if (
            offer["runbook"] == write.attempt.runbook
            and any(alert.name in offer["alerts"] for alert in write.incident.spec.alerts)
            and fnmatchcase(target.short_ref, offer.get("target", "*"))
            and all(_is_within(value, dig(offer, "parameters", key) or {}) for key, value in values.items())
        ):
            return offer
    return None


def _is_within(value: str, bounds: Object) -> bool:
    if "pattern" in bounds:
        return re2.fullmatch(bounds["pattern"], value) is not None
    if "minimum" in bounds:
        return value.removeprefix("-").isdecimal() and int(bounds["minimum"]) <= int(value) <= int(bounds["maximum"])
    return value in bounds.get("enum", ())
