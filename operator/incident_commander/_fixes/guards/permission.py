"""The ``allowed-since`` annotation, with which a user stops earlier attempts from blocking a new fix."""

from datetime import datetime

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._fixes.guards.guard import GuardInput, PastAttempt
from incident_commander._fixes.guards.past_attempts import last_activity_time
from incident_commander.api.custom_fields import name_resource
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE
from incident_commander.api.plan import Verb


def allowed_since(inputs: GuardInput, target: TargetRef) -> str:
    """Return the target's ``allowed-since`` annotation, or an empty string if it is unset or was not read."""
    related: list[Object] = [obj for objects in inputs.related.values() for obj in objects]
    match = next(
        (
            obj
            for obj in (inputs.target, *related)
            if fields.text(obj, "kind") and same_object(build_target_ref(obj), target)
        ),
        {},
    )
    return fields.strings(match, "metadata", "annotations").get(ANNOTATION_ALLOWED_SINCE, "")


def covers(timestamp: str, at: datetime) -> bool:
    """Return True if an ``allowed-since`` timestamp is at or after ``at``, in whole seconds as `date` prints."""
    since = fields.parse_moment(timestamp)
    return since is not None and since >= at.replace(microsecond=0)


def is_allowed_again(inputs: GuardInput, past: PastAttempt) -> bool:
    """Return True if a user re-enabled remediation of the attempt's target after the attempt finished."""
    targets = (step.target for step in past.attempt.steps if step.verb is not Verb.NONE)
    return any(covers(allowed_since(inputs, target), last_activity_time(past.attempt)) for target in targets)


def same_object(first: TargetRef, other: TargetRef) -> bool:
    """Return True if two references match by UID or by name, which includes a recreated object."""
    return bool(first.uid and first.uid == other.uid) or (first.kind, str(first)) == (other.kind, str(other))


def format_allow_command(target: TargetRef) -> str:
    """Return the kubectl command that re-enables remediation of the target."""
    namespace_flag = f" -n {target.namespace}" if target.namespace else ""
    if resource := name_resource(target):
        annotation = f"{ANNOTATION_ALLOWED_SINCE}=$(date -u +%FT%TZ)"
        return f"kubectl annotate --overwrite {resource}/{target.name}{namespace_flag} {annotation}"
    return f"kubectl incident allow {target.kind.lower()}/{target.name}{namespace_flag}"
