"""Compare the time at which a change took effect with a step in a series."""

from incident_commander._core.tables.attribution.facts import Timing
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.workload_changes import Change

MAX_DELAY_SECONDS = 600
"""A change that took effect longer than this before a step is no suspect."""
PROPAGATION_SECONDS = 30
"""For a Service, route or replica count: DNS caches, proxies' reloads and open connections."""
ADMISSION_KINDS = (ChangeKind.QUOTA, ChangeKind.ADMISSION, ChangeKind.NAMESPACE, ChangeKind.PRIORITY)
"""The changes that act only when a pod is created."""
_LOADED_BY_PODS = (ChangeKind.RELEASE, ChangeKind.CONFIG, ChangeKind.WORKLOAD)


def compare_with_step(change: Change, onset: tuple[float, float], *, is_abrupt: bool) -> Timing:
    """Date a change against a step that began between two Unix times. An abrupt step did not build up."""
    earliest, latest = onset
    if not change.effective or change.effective[0].start.timestamp() > latest:
        return Timing.LATER
    delay = earliest - max(end.timestamp() for start, end in change.effective if start.timestamp() <= latest)
    if delay <= (0 if is_loaded_by_pods(change) else PROPAGATION_SECONDS):
        return Timing.AT_ONSET
    # Every lookup tests the cluster's DNS again, so its faults do not stay hidden.
    if delay > MAX_DELAY_SECONDS or change.kind is ChangeKind.DNS:
        return Timing.OUTLIVED
    return Timing.EARLIER if is_abrupt and is_loaded_by_pods(change) else Timing.DELAYED


def is_loaded_by_pods(change: Change) -> bool:
    """Return True if the change is in full effect as soon as pods run with it."""
    is_rolled_out = change.kind is ChangeKind.RESOURCE and any(edit.revision for edit in change.edits)
    return is_rolled_out or (change.kind in _LOADED_BY_PODS and change.main_edit.verb != "deleted")
