"""Find the ConfigMap and Secret edits that replacement pods would load and the current pods have not."""

from collections.abc import Collection, Sequence
from datetime import datetime, timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.changes.writes import list_edit_times
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.kube.mounts import Source, get_sources
from incident_commander._facts.kube.revisions import list_revisions, pods_of_revision
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._facts.workloads.config_state import has_started_since, readiness_changed_at
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.replacement.order import (
    find_restored_revision,
    list_active_pods,
    list_replaced_pods,
)
from incident_commander.api import kinds
from incident_commander.api.plan import Step

_MAX_VOLUME_SYNC_DELAY = timedelta(minutes=3)
"""The kubelet's sync period and cache delay, plus a few failed probes."""


def list_pending_config(step: Step, situation: Situation, written: Collection[str]) -> list[str]:
    """Return the sources, as ``Kind/name``, whose edits the step activates. ``written`` holds the plan's targets."""
    return list_unloaded_config(list_replaced_pods(step, situation), step, situation, written)


def list_unloaded_config(
    current: Sequence[Object], step: Step, situation: Situation, written: Collection[str]
) -> list[str]:
    """Return the sources whose edits the step's new pods would load and the ``current`` pods have not."""
    edits = {
        (kinds.CONFIG_MAP, fields.name(config)): _find_remaining_edit(
            config, situation, is_reverted=reference(config) in written
        )
        for config in situation.config_maps
    }
    edits |= {(kinds.SECRET, name): at for name, at in situation.secret_edits.items()}
    pending = [
        source
        for source, at in edits.items()
        if at
        and (
            _is_config_edit_pending(source, at, current, situation)
            or _is_first_loaded_by_rollback(source, at, step, situation)
        )
    ]
    return [f"{kind.kind}/{name}" for kind, name in pending]


def _find_remaining_edit(config_map: Object, situation: Situation, *, is_reverted: bool) -> datetime | None:
    """Return the time of the newest ConfigMap edit that remains after the plan. A revert removes only the last one."""
    times = list_edit_times(config_map, situation.target, situation.config_versions.get(fields.name(config_map), ()))
    return max(times[1:] if is_reverted else times, default=None)


def _is_config_edit_pending(source: Source, at: datetime, replaced: Sequence[Object], situation: Situation) -> bool:
    """Return True if replacing the pods would activate the ConfigMap or Secret edit made at ``at``.

    That is the case if a replaced pod predates the edit and nothing shows that the edit was rolled out or reloaded.
    """
    stale = [pod for pod in replaced if pods.phase(pod) == "Running" and not has_started_since(pod, at)]
    newest = next(iter(list_revisions(situation.target, situation.related)), None)
    if newest is not None and newest.since is not None and newest.since >= at:
        # A later rollout delivers the edit, unless it went back to pods that were still running.
        stale = list(pods_of_revision(newest, stale))
    if not stale:
        return False
    serves_without_edit = any(pods.is_ready(p) and not has_started_since(p, at) for p in list_active_pods(situation))
    if serves_without_edit or get_sources(situation.target).get(source):
        return True
    # A mounted file is already in effect if a running pod became unready as the kubelet updated it.
    unready_since = (readiness_changed_at(pod) for pod in stale if not pods.is_ready(pod))
    reloaded = any(since is not None and at <= since <= at + _MAX_VOLUME_SYNC_DELAY for since in unready_since)
    return not reloaded and not any(has_started_since(pod, at) for pod in list_active_pods(situation))


def _is_first_loaded_by_rollback(source: Source, at: datetime, step: Step, situation: Situation) -> bool:
    """Return True if a rollback recreates all pods with an edit that no container is known to have started with."""
    restored, running = find_restored_revision(step, situation), list_active_pods(situation)
    if restored is None or restored.since is None or restored.since >= at or pods_of_revision(restored, running):
        return False
    is_read_at_start = bool(get_sources(restored.template).get(source))
    return is_read_at_start and not any(has_started_since(pod, at) for pod in running)
