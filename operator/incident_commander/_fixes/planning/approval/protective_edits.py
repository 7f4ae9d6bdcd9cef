"""Judge the fields that any revert takes back, whichever cause led to it. Pure.

These rules name a setting, but never its value.
"""

from collections.abc import Iterator

from incident_commander._facts.redaction.structured import truncate_middle
from incident_commander._fixes.actions.uncordon_node import cordoned_by_us
from incident_commander._fixes.planning.approval.harmful_changes import (
    find_sensitive_target,
    iter_reverted_settings,
    iter_sensitive_settings,
)
from incident_commander._fixes.planning.approval.invalid_edits import may_be_invalid
from incident_commander._fixes.planning.approval.sensitive_edits import ADDRESSES, empties_service
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander.api import kinds
from incident_commander.api.approval_reason import MAY_BE_DELIBERATE
from incident_commander.api.plan import ActionName

_MAX_NAME_LENGTH = 60


def explain_changed_address(write: Write) -> str | None:
    """Name a changed address to which data may have moved."""
    for category, setting in _iter_reverted(write):
        if category in ADDRESSES:
            return (
                f"the change moved {category} of {write.step.target}{setting}, "
                "so it may be a failover, and data may already be there"
            )
    return None


def explain_protective_edit(write: Write) -> str | None:
    """Name a reverted setting that may stop requests on purpose. Pods that never ran have protected nothing."""
    if write.step.action is ActionName.UNCORDON_NODE and not cordoned_by_us(write.situation.target):
        return f"the plan counteracts a cordon of {write.step.target}, which {MAY_BE_DELIBERATE}"
    history = write.situation.revision_history
    if write.revision is not None and history.has_started() is False:
        return None
    for category, setting in _iter_reverted(write):
        if category not in ADDRESSES:
            return f"the change to {write.step.target} involves {category}{setting}, which {MAY_BE_DELIBERATE}"
    return None


def _iter_reverted(write: Write) -> Iterator[tuple[str, str]]:
    """Yield each sensitive category, with its setting in parentheses. An address that leads nowhere is a typo."""
    step, situation = write.step, write.situation
    is_revert = write.source is not None or step.action is ActionName.SET_ENV
    if not is_revert or step.action is ActionName.ABORT_ROLLOUT:
        return
    if step.target.kind == kinds.SERVICE.kind and may_be_invalid(step, situation):
        if any(map(empties_service, iter_reverted_settings(write))):
            yield "a selector that takes the Service out of use", ""
        return
    if category := find_sensitive_target(write):
        yield category, ""
    services = situation.related.get(kinds.SERVICE.resource, ())
    for category, change in iter_sensitive_settings(write):
        if not (category in ADDRESSES and change.is_dangling(services)):
            yield category, f" ({truncate_middle(change.key, _MAX_NAME_LENGTH)})" if change.key else ""
