"""The report is made by another process, and what keeps it from that is told."""

import pytest

from incident_commander._processes.runtime import report_file
from incident_commander._processes.runtime.report_file import ReportFiles
from incident_commander.api.incident import Outcome, Phase
from incident_commander.errors import NotDelivered
from incident_rehearsal._simulator.world import World
from tests.unit.cli.stage import applied
from tests.unit.reporting.reports.test_incident import ended


def files() -> ReportFiles:
    world = World(1)
    return ReportFiles(world.cluster("coordinator"), None, None, world.clock, "incident-commander")


async def test_it_is_a_pdf_that_is_named_as_its_incident() -> None:
    file = await files().write(ended(Outcome.REMEDIATED, Phase.RESOLVED, execution=applied()))
    assert (file.name, file.media_type, file.content[:5]) == ("web-crash.pdf", "application/pdf", b"%PDF-")


async def test_one_that_takes_too_long_is_given_up_for_now(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(report_file, "_TIMEOUT_SECONDS", 0.001)
    with pytest.raises(NotDelivered, match="not written within") as problem:
        await files().write(ended(Outcome.REMEDIATED))
    assert not problem.value.final
