"""The annotations in which the gateway records how it found an alert's target. Senders cannot set them."""

from incident_commander.api.incident import Alert
from incident_commander.api.kinds import find_kind_by_name
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import GROUP

RESOLVED_TARGET = f"{GROUP}/resolved-target"
"""``Kind/namespace/name``, ``Kind/name`` or ``none``."""
RESOLVED_BY = f"{GROUP}/resolved-by"
RESOLUTION_ANNOTATIONS = (RESOLVED_TARGET, RESOLVED_BY)


def record_target(alert: Alert, target: TargetRef | None, explanation: str) -> Alert:
    """Return the alert with its target and the explanation in its annotations."""
    record = {RESOLVED_TARGET: str(target or "none"), RESOLVED_BY: explanation}
    return alert.model_copy(update={"annotations": alert.annotations | record})


def get_recorded_target(alert: Alert) -> TargetRef | None:
    """Return the target that the gateway inferred for the alert, if any."""
    kind_name, _, key = alert.annotations.get(RESOLVED_TARGET, "").partition("/")
    namespace, _, name = key.rpartition("/")
    if not name or max(len(namespace), len(name)) > 253 or (kind := find_kind_by_name(kind_name)) is None:
        return None
    return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=namespace or None, name=name)


def describe_resolution(alert: Alert) -> str:
    """Return a sentence on how the alert's target was inferred, or an empty string if its labels name it."""
    if not (explanation := alert.annotations.get(RESOLVED_BY)):
        return ""
    target = get_recorded_target(alert)
    return f"The target is {target.short_ref}: {explanation}." if target else f"There is no target: {explanation}."
