"""During an emergency stop, nothing is undone unless a user asks."""

from collections.abc import Iterator, Mapping
from datetime import datetime

from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_rehearsal._campaign.invariants.writes import Write
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.objects import dig
from incident_rehearsal._simulator.store import Store


def find_stop_time(store: Store, namespace: str | None) -> datetime | None:
    """Return when a user stopped the fixes of the cluster or the namespace. An automatic trip is not a stop."""
    state = dig(store.get(kinds.CONFIG_MAP, OPERATOR_NAMESPACE, "incident-commander-circuit-breaker"), "data") or {}
    stopped = (p for p in ("", f"{namespace}.") if state.get(f"{p}state") == "Tripped" and state.get(f"{p}trippedBy"))
    return min((datetime.fromisoformat(state[f"{prefix}trippedAt"]) for prefix in stopped), default=None)


def is_breaker_tripped(state: Mapping[str, str], namespace: str | None, checked_at: datetime) -> bool:
    """Return True if the cluster's or the namespace's breaker is tripped, except by a stop since ``checked_at``."""
    return any(
        not state.get(f"{prefix}trippedBy") or datetime.fromisoformat(state[f"{prefix}trippedAt"]) < checked_at
        for prefix in ("", f"{namespace}.")
        if state.get(f"{prefix}state") == "Tripped"
    )


def check_stop(store: Store, undo: Write) -> Iterator[Violation]:
    """Forbid an automatic undo once the executor can have seen the stop."""
    stopped_at = find_stop_time(store, undo.step.target.namespace)
    if stopped_at is not None and undo.at - stopped_at > undo.tolerance:
        yield undo.violate("undo-during-stop", f"a user had stopped all fixes at {stopped_at:%H:%M:%S}")
