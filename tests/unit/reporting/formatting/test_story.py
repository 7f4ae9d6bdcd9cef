"""When an Incident began."""

from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._reporting.formatting.story import opened_at
from incident_commander.api.incident import Incident, IncidentStatus, TimelineEntry
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.names import LABEL_RESTORED

NOW = datetime(2026, 1, 5, 12, tzinfo=UTC)


@pytest.mark.parametrize(("restored", "opened"), [(False, 0), (True, 1)])
def test_one_that_was_restored_opened_when_its_story_began(restored: bool, opened: int) -> None:
    created = NOW + timedelta(hours=5) if restored else NOW
    labels = {LABEL_RESTORED: "u-web"} if restored else {}
    meta = ObjectMeta(name="web", namespace="shop", creation_timestamp=created, labels=labels)
    told = [TimelineEntry(at=NOW + timedelta(minutes=1), actor="coordinator", reason="EffectOfAnother")]
    status = IncidentStatus(started_at=NOW + timedelta(minutes=2), timeline=told)
    assert opened_at(Incident(metadata=meta, status=status)) == NOW + timedelta(minutes=opened)
