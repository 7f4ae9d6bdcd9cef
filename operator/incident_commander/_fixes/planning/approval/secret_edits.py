"""Find a Secret that changed together with a pod template. No revert restores a Secret. Pure."""

from datetime import timedelta

from incident_commander._facts.changes.writes import list_edit_times
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.revisions import list_changed_checksums, names_secret
from incident_commander._fixes.actions.edits import MAX_EDIT_AGE
from incident_commander._fixes.planning.approval.writes import Write, read_template
from incident_commander.api import kinds

_SAME_CHANGE = timedelta(minutes=1)
"""A tool writes a Secret at most this long before the pod template that reads it."""
_MAX_NAMES = 3


def explain_unrestored_secret(write: Write) -> str | None:
    """Name the Secrets that the restored pods would read with content from the reverted change."""
    if write.source is None or write.before is None or write.step.delegation or not write.step.changes_pod_template:
        return None
    situation, sources = write.situation, get_sources(write.after or {})
    secrets = sorted(name for kind, name in sources if kind == kinds.SECRET)
    if not secrets:
        return None
    since = min(state.since or write.now - MAX_EDIT_AGE for state in write.states[1:] or write.states) - _SAME_CHANGE
    edited = [name for name in secrets if (at := situation.secret_edits.get(name)) and at >= since]
    if edited:
        return f"{_format_names(edited)} changed too, and the revert does not restore a Secret"
    pairs = (write.after, write.before), (write.states[0].content, write.states[-1].content)
    changed = sorted(
        {key for old, new in pairs for key in list_changed_checksums(read_template(old), read_template(new))}
    )
    has_config_edit = any(
        at >= since
        for config in situation.config_maps
        for at in list_edit_times(config, situation.target, situation.config_versions.get(fields.name(config), ()))
    )
    if key := next((key for key in changed if names_secret(key) or not has_config_edit), None):
        return f"annotation {key} changed, so {_format_names(secrets)} may have too, and the revert does not restore it"
    return None


def _format_names(secrets: list[str]) -> str:
    return f"Secret {' or '.join(secrets[:_MAX_NAMES])}{' or another' if len(secrets) > _MAX_NAMES else ''}"
