"""The Incident never reports more of a Helm rollback than is known."""

from types import SimpleNamespace
from unittest.mock import AsyncMock, MagicMock

import pytest

from incident_commander._cli.delegated import approve
from incident_commander._cli.delegated.helm_rollback import RollbackFailed
from incident_commander._processes.user_requests.rules import Action


async def test_a_failed_rollback_is_noted_without_helms_error(monkeypatch):
    ctx = MagicMock(incident=AsyncMock(return_value=(None, None)), username=AsyncMock(return_value="kim"))
    failure = RollbackFailed("roll back", "cannot patch orders-db", "some objects may be rolled back and others not")
    monkeypatch.setattr(approve, "_find_approved_plan", lambda _: SimpleNamespace(digest="d", steps=()))
    monkeypatch.setattr(approve, "prepare_writes", AsyncMock(return_value=AsyncMock(side_effect=failure)))
    monkeypatch.setattr(approve, "print_request", MagicMock())
    for name in ("require_certified", "_await_clearance", "record_decision"):
        monkeypatch.setattr(approve, name, AsyncMock())
    with pytest.raises(RollbackFailed, match="cannot patch orders-db"):
        await approve._approve_and_write(ctx, MagicMock(), "ops", digest=None, reason="", yes=True)
    note = approve.record_decision.await_args.args[2]
    assert (note.action, note.user, "orders-db" in note.reason) == (Action.NOTE, "kim", False)
    assert note.reason.endswith("some objects may be rolled back and others not")
