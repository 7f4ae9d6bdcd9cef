"""The demo says the same for the same seed, in eighty columns, with and without colour."""

import io
import re
import threading
from functools import partial
from pathlib import Path
from unittest.mock import AsyncMock

import pytest
from rich.cells import cell_len
from rich.console import Console

from incident_commander._cli.commands import demo
from incident_commander._cli.commands.demo import show, width
from incident_rehearsal._demo.history import simulate_outage
from incident_rehearsal._simulator.recording import Recording, record, record_unattended
from incident_rehearsal._simulator.scenarios.scenario import Scenario
from incident_rehearsal._simulator.world import World

ESCAPE = re.compile(r"\x1b\[[0-9;]*m")


def told(seed: int, *, colour: bool = False, columns: int = 80) -> str:
    """What is printed. In a thread, since the demo brings its own event loop."""
    out = io.StringIO()
    console = Console(file=out, width=columns, highlight=False, force_terminal=colour, no_color=not colour)
    thread = threading.Thread(target=show, args=(console, seed))
    thread.start()
    thread.join()
    return out.getvalue()


@pytest.fixture(scope="module")
def played() -> dict[tuple[str, int], Recording]:
    return {}


@pytest.fixture(scope="module")
def worlds() -> list[World]:
    return []


@pytest.fixture(scope="module")
def story(played: dict[tuple[str, int], Recording], worlds: list[World]) -> str:
    async def store(recorder, scenario: Scenario, seed: int) -> Recording:
        played[scenario.name, seed] = await recorder(scenario, seed)
        return played[scenario.name, seed]

    async def store_world(*arguments) -> World:
        worlds.append(await simulate_outage(*arguments))
        return worlds[-1]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(demo, "simulate_outage", store_world)
        patch.setattr(demo, "record", partial(store, record))
        patch.setattr(demo, "record_unattended", partial(store, record_unattended))
        return told(7)


@pytest.fixture
def already_played(
    story: str, played: dict[tuple[str, int], Recording], worlds: list[World], monkeypatch: pytest.MonkeyPatch
) -> None:
    """What the story tells of is told again, not lived again: only how it is printed differs."""

    async def recalled(scenario: Scenario, seed: int) -> Recording:
        return played[scenario.name, seed]

    monkeypatch.setattr(demo, "record", recalled)
    monkeypatch.setattr(demo, "record_unattended", recalled)
    monkeypatch.setattr(demo, "simulate_outage", AsyncMock(return_value=worlds[0]))


@pytest.fixture(scope="module")
def incidents(story: str) -> list[str]:
    return re.split(r" \d of 4:", story)[1:]


def test_the_first_release_is_rolled_back_without_a_page(incidents, played) -> None:
    assert "Decision     ✓ Apply: harm serious, cause proven, way back declared" in incidents[0]
    assert "Message      ✓ nobody was paged" in incidents[0]
    recording = played["failing-release", 71]
    assert not recording.last.status.plan.needs_approval
    assert [notice.event for _, notice in recording.phone.messages] == ["Acting", "Ended"]


def test_the_request_quotes_the_migration_and_nothing_is_written(incidents, played) -> None:
    decision, page = " ".join(incidents[1].split()).split("Message • Approval needed")
    assert "Ask: harm serious, cause proven, way back unsafe" in decision
    assert "Applying migration 0042_drop_customer_name" in page.partition("Why:")[2]
    assert "kubectl incident approve" in page
    assert played["migrating-release", 74].unchanged


def test_a_wrong_proposal_is_undone_and_the_next_is_verified(story: str) -> None:
    escalation, wrong, right = re.split(r"Proposal \d +• scripted-proposer", story.partition("4 of 4:")[2])
    assert "escalated to on-call" in escalation
    assert re.search(r"RETRIES 1 → 5.*Undone: error ratio \d+% → \d+%", wrong, re.DOTALL)
    assert re.search(r"LIVE_RATES true → false.*% → 0%.*Resolved: Remediated", right, re.DOTALL)


def test_it_shows_one_incident_that_is_fixed_and_one_whose_fix_is_undone(incidents: list[str]) -> None:
    fixed, _, undone, _ = incidents

    assert "Resolved: Remediated" in fixed
    assert re.search(r"Error ratio +• \[.+\|.+\] 0.2% → \d\d% → 0.2%", fixed)
    assert "The workload is healthy" in fixed
    assert "Undone using the recorded previous values" in undone
    assert "Escalated: manual action required; no changes remain" in undone


@pytest.mark.parametrize(
    "title",
    [
        "Alert",
        "Evidence",
        "Diagnosis",
        "Plan",
        "Decision",
        "Votes",
        "Certificate",
        "Patch",
        "Verification",
        "Time",
        "Verdict",
        "Message",
    ],
)
def test_each_section_begins_with_its_verdict(incidents: list[str], title: str) -> None:
    assert len(re.findall(rf"^{title} +[✓✗•] \S", incidents[0] + incidents[2], re.MULTILINE)) == 2


def test_every_agent_is_heard_with_its_reason(story: str) -> None:
    for agent in ("detection", "diagnosis", "prediction", "resolution", "communication", "verification"):
        assert len(re.findall(rf"^ +{agent} +[✓✗-] [A-Z][a-z]* [^…]+?\. *$", story, re.MULTILINE)) == 2


def test_the_same_seed_prints_the_same_bytes_and_another_another_story(story: str) -> None:
    assert told(7) == story
    assert told(8) != story


def test_nothing_is_wider_than_eighty_columns(story: str) -> None:
    assert max(cell_len(line) for line in story.splitlines()) <= 80


@pytest.mark.usefixtures("already_played")
@pytest.mark.parametrize("columns", [60, 120])
def test_another_width_is_kept_to_and_made_use_of(columns: int) -> None:
    widest = max(cell_len(line) for line in told(7, columns=columns).splitlines())
    assert columns - 10 <= widest <= columns


class Out(io.StringIO):
    def __init__(self, *, terminal: bool) -> None:
        super().__init__()
        self.terminal = terminal

    def isatty(self) -> bool:
        return self.terminal


@pytest.mark.parametrize(("columns", "expected"), [("20", 60), ("72", 72), ("100", 100), ("400", 120)])
def test_the_terminal_decides_within_what_reads_well(
    columns: str, expected: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("COLUMNS", columns)
    assert width(Out(terminal=True)) == expected
    assert width(Out(terminal=False)) == 80


@pytest.mark.usefixtures("already_played")
def test_colour_adds_nothing_but_colour(story: str) -> None:
    coloured = told(7, colour=True)

    assert ESCAPE.search(coloured)
    assert ESCAPE.sub("", coloured) == story


def test_no_forged_certificate_is_accepted(story: str) -> None:
    assert "INVALID" not in story
    assert "NOT REJECTED" not in story
    assert " ".join(story.split()).count("altered signatures are rejected") == 2


def test_an_incident_fits_on_a_tall_screen(incidents: list[str]) -> None:
    assert max(len(incident.splitlines()) for incident in incidents) <= 62


def test_a_rollback_is_reported_and_the_failed_fix_asks_for_action(incidents: list[str]) -> None:
    fixed, _, undone, _ = incidents
    assert "For information: Fixed: Harmful change" in fixed
    assert "Message      • Action required: CPU throttled" in undone
    assert "made the service worse" in " ".join(undone.split())
    assert re.search(r"^ +kubectl incident claim \S+ -n \S+ *$", undone, re.MULTILINE)


@pytest.mark.usefixtures("already_played")
@pytest.mark.parametrize(("name", "begins"), [("r.html", b"<!doctype html>"), ("r.md", b"#"), ("r.pdf", b"%PDF")])
def test_the_report_is_written_where_one_asks_for_it(name: str, begins: bytes, tmp_path: Path) -> None:
    thread = threading.Thread(target=demo.demo, args=(7, tmp_path / name))
    thread.start()
    thread.join()
    assert (tmp_path / name).read_bytes().startswith(begins)
