"""Find the Secrets that a plan's new pods load, and those that are known to have changed. Pure."""

from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import NamedTuple

from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.revisions import (
    describe_checksum,
    list_changed_checksums,
    names_secret,
    pods_of_revision,
)
from incident_commander._facts.workloads.pod_history import find_start, may_have_served
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.edits import MAX_EDIT_AGE
from incident_commander._fixes.actions.patch.effects import stops_workload
from incident_commander._fixes.planning.approval.writes import Write, read_template
from incident_commander._fixes.planning.autonomy.pod_states import keeps_old_pods
from incident_commander._fixes.planning.replacement.order import list_active_pods
from incident_commander.api import kinds
from incident_commander.api.plan import POD_REPLACEMENTS

_SAME_CHANGE = timedelta(minutes=1)
"""A tool writes a Secret at most this long before the pod template that reads it."""
_MAX_NAMES = 3


class SecretLoad(NamedTuple):
    """The Secrets that one write's new pods load, and the period in which their state last started and served."""

    namespace: str
    names: Sequence[str]
    since: datetime | None
    until: datetime


def list_secret_loads(writes: Sequence[Write]) -> list[SecretLoad]:
    """Return the Secrets of each write that starts pods, except those that the journal shows to be older."""
    loads = []
    changed_at = min(filter(None, (write.changed_at for write in writes if write.source)), default=None)
    for write in filter(_starts_pods, writes):
        situation = write.situation.scale_target or write.situation
        result = write.after if write.step.changes_pod_template else situation.target
        since, edits = _date_last_start(write, situation, changed_at), situation.secret_edits
        names = sorted(name for kind, name in get_sources(result or {}) if kind == kinds.SECRET)
        if names := [name for name in names if not (since and name in edits and edits[name] <= since)]:
            loads.append(SecretLoad(write.step.target.namespace or "", names, since, changed_at or write.now))
    return loads


def _starts_pods(write: Write) -> bool:
    """Return False also for an approver's Helm rollback, which restores the Secrets."""
    step = write.step
    if step.delegation or step.job:
        return False
    is_scaling = any(op.path.lower().endswith("replicas") for op in step.operations) and not stops_workload(step)
    return is_scaling or step.action in POD_REPLACEMENTS or (step.changes_pod_template and not keeps_old_pods(write))


def _date_last_start(write: Write, situation: Situation, changed_at: datetime | None) -> datetime | None:
    """Return when a pod that served in the resulting state last started, or else when that state was rolled out."""
    members, until = list_active_pods(situation), changed_at or write.now
    earlier = (r for r in situation.revision_history.revisions if r.since and r.since <= until)
    revision = write.revision or next(earlier, None)
    members = pods_of_revision(write.revision, members) if write.revision else members
    served = [pod for pod in members if pods.is_ready(pod)] or list(filter(may_have_served, members))
    starts = (find_start(pod) or fields.created(pod) for pod in served)
    return max((at for at in starts if at and at <= until), default=revision.since if revision else None)


def explain_unrestored_secret(write: Write) -> str | None:
    """Name the Secrets that the restored pods would read with content from the reverted change."""
    if write.source is None or write.before is None or write.step.delegation or not write.step.changes_pod_template:
        return None
    situation, sources = write.situation, get_sources(write.after or {})
    secrets = sorted(name for kind, name in sources if kind == kinds.SECRET)
    if not secrets or keeps_old_pods(write):
        return None
    since = min(state.since or write.now - MAX_EDIT_AGE for state in write.states[1:] or write.states) - _SAME_CHANGE
    edited = [name for name in secrets if (at := situation.secret_edits.get(name)) and at >= since]
    if edited:
        return f"{format_secrets(edited)} changed too, and the revert does not restore a Secret"
    pairs = (write.after, write.before), (write.states[0].content, write.states[-1].content)
    changed = sorted(
        {key for old, new in pairs for key in list_changed_checksums(read_template(old), read_template(new))}
    )
    if key := next((key for key in changed if names_secret(key)), None):
        changed_too = f"{describe_checksum(key)} changed, so {format_secrets(secrets)} may have too"
        return f"{changed_too}, and the revert does not restore it"
    return None


def format_secrets(secrets: Sequence[str]) -> str:
    """Name the first few Secrets."""
    return f"Secret {' or '.join(secrets[:_MAX_NAMES])}{' or another' if len(secrets) > _MAX_NAMES else ''}"
