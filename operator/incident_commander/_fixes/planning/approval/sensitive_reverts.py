"""Find a changed address or credential among the settings that a revert takes back. Pure.

The messages name a setting, but never its value.
"""

from collections.abc import Iterator

from incident_commander._facts.kube import fields
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.redaction.structured import truncate_middle
from incident_commander._fixes.planning.approval.edits import iter_sensitive_settings
from incident_commander._fixes.planning.approval.invalid_edits import may_be_invalid
from incident_commander._fixes.planning.approval.sensitive_edits import CREDENTIAL, is_database_service, switches_data
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._fixes.planning.config_values import ValueChange
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName

_MAX_NAME_LENGTH = 60


def explain_changed_address(write: Write) -> str | None:
    """Name a changed address to which data may have moved."""
    moved = [
        f"{category} of {write.step.target}{_name(change)}"
        for category, change in _iter_reverted(write)
        if category != CREDENTIAL
    ]
    if len(moved) == 1 and write.plan.cause is Cause.DNS_RESOLUTION_FAILURE:
        return None  # With several, it is not known which one does not resolve.
    what = f"the database behind {write.step.target}" if _moves_database(write) else next(iter(moved), None)
    return what and f"the change moved {what}, so it may be a failover, and data may already be there"


def explain_changed_credential(write: Write) -> str | None:
    """Name a replaced credential. Pods that never ran have not used it."""
    if write.revision is not None and write.situation.revision_history.has_started() is False:
        return None
    if change := next((change for category, change in _iter_reverted(write) if category == CREDENTIAL), None):
        return f"the change to {write.step.target} involves a credential{_name(change)}, and the old one may be revoked"
    return None


def _iter_reverted(write: Write) -> Iterator[tuple[str, ValueChange]]:
    is_revert = write.source is not None and write.step.action is not ActionName.ABORT_ROLLOUT
    if is_revert and write.step.target.kind != kinds.SERVICE.kind:
        yield from iter_sensitive_settings(write)


def _moves_database(write: Write) -> bool:
    """Return True for the revert of a Service that now leads to another store."""
    step, situation = write.step, write.situation
    if write.source is None or step.target.kind != kinds.SERVICE.kind or may_be_invalid(step, situation):
        return False
    old, new = (fields.mapping(obj, "spec", "selector") for obj in (write.after, write.before))
    backends = list_pods(situation.target, situation.related)
    return is_database_service(situation.target) or (old != new and switches_data(old, backends))


def _name(change: ValueChange) -> str:
    return f" ({truncate_middle(change.key, _MAX_NAME_LENGTH)})" if change.key else ""
