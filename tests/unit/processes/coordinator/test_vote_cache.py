"""The coordinator remembers an agent's first vote, so that it notices when the annotation is replaced."""

from unittest.mock import Mock

from incident_commander._processes.coordinator import reconciler
from incident_commander.api.names import vote_annotation
from incident_rehearsal._simulator.world import World
from tests.unit.processes.coordinator.board import Board


def build_incident(uid, vote, round_=1):
    board = Board()
    board.voting()
    incident = board.incident.model_copy(deep=True)
    consensus = board.status.consensus.model_copy(update={"round": round_})
    metadata = incident.metadata.model_copy(update={"uid": uid, "annotations": {vote_annotation("detection"): vote}})
    status = board.status.model_copy(update={"consensus": consensus})
    return incident.model_copy(update={"metadata": metadata, "status": status})


def test_first_votes_are_cached_by_incident_and_round_up_to_a_limit(monkeypatch):
    monkeypatch.setattr(reconciler, "MAX_CACHED_VOTES", 3)
    coordinator = reconciler.Coordinator(cluster=Mock(), metrics=None, clock=World(seed=1).clock)
    oldest, *others = build_incident("a", "1"), build_incident("a", "2", round_=2), build_incident("b", "3")
    for incident in (oldest, *others, build_incident("a", "replaced")):
        coordinator._cache_votes(incident)
    assert [coordinator._get_earlier_votes(incident) for incident in (oldest, *others)] == [
        {"detection": (vote,)} for vote in "123"
    ]

    coordinator._cache_votes(build_incident("c", "4"))
    assert coordinator._get_earlier_votes(oldest) == {}
    assert coordinator._get_earlier_votes(others[0]) == {"detection": ("2",)}
