"""Bundles of real outages, recorded on a real cluster: real pods, real kubelet, real Prometheus. And healthy ones."""

import random

import pytest
from rich.console import Console

from bench.citations import unfounded
from e2e.captures.bundles import FIXTURES
from e2e.captures.controls import CONTROLS
from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.report.report import report_of
from incident_commander._cli.diagnose.terminal import render_page
from tests.unit.agents.diagnosis.captured_cases import (
    CAUSES,
    FINDINGS,
    README,
    contents,
    findings,
    recorded,
    shown,
    worked_up,
)
from tests.unit.agents.diagnosis.noise import with_noise


@pytest.mark.parametrize("name", CAUSES)
def test_what_the_scenario_broke_is_the_first_hypothesis(name: str) -> None:
    top = worked_up(name).diagnosis.hypotheses[0]
    assert top.cause.value == CAUSES[name], top
    assert (top.confidence >= CONFIDENCE_THRESHOLD) == (CAUSES[name] != "Unknown")


def test_a_narrow_link_is_found_at_who_has_it_not_at_who_waits_for_it() -> None:
    assert str(worked_up("link-narrow").diagnosis.hypotheses[0].object) == "Deployment/link-narrow/orders"


@pytest.mark.parametrize("name", CAUSES)
def test_and_every_line_that_it_cites_is_in_the_recording(name: str) -> None:
    evidence = recorded(name)
    cited = [c for h in worked_up(name).diagnosis.hypotheses for c in h.evidence]
    assert [c for c in cited if unfounded(c, evidence)] == []


@pytest.mark.parametrize("name", CAUSES)
@pytest.mark.parametrize("seed", range(2))
def test_noise_around_it_changes_nothing(name: str, seed: int) -> None:
    evidence = recorded(name)
    noisy = with_noise(evidence, random.Random(f"{name} {seed}"))
    before = worked_up(name).diagnosis.hypotheses[0]
    after = diagnose(noisy, None, noisy.captured_at).hypotheses[0]
    assert (after.cause, after.object) == (before.cause, before.object), after


@pytest.mark.parametrize("name", CONTROLS)
def test_where_nothing_is_wrong_nobody_is_called(name: str) -> None:
    evidence = recorded(name)
    assert evidence.objects["pods"], "nothing was recorded"
    found = diagnose(evidence, None, evidence.captured_at)
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), found


@pytest.mark.parametrize("name", CONTROLS)
@pytest.mark.parametrize("seed", range(2))
def test_nor_with_noise_around_it(name: str, seed: int) -> None:
    noisy = with_noise(recorded(name), random.Random(f"{name} {seed}"))
    found = diagnose(noisy, None, noisy.captured_at).hypotheses
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found), found


@pytest.mark.parametrize("name", [*CAUSES, *CONTROLS])
def test_its_report_fits_one_screen(name: str) -> None:
    console = Console(width=80, color_system=None)
    with console.capture() as shown:
        console.print(render_page(report_of(f"bundle ./{name}", worked_up(name))), crop=False)
    assert len(shown.get().splitlines()) <= 24, shown.get()


def test_every_fixture_has_its_cause() -> None:
    assert {path.stem for path in FIXTURES.glob("*.json")} == {*CAUSES, *CONTROLS}


def test_every_analyser_finds_the_cause_of_a_captured_fixture() -> None:
    assert [analyser for analyser, names in shown().items() if not names] == []


def test_the_table_of_who_finds_what_is_up_to_date() -> None:
    assert README.read_text(encoding="utf-8") == contents(), "make generate writes it"


def test_everything_that_is_found_is_as_it_is_stored() -> None:
    assert findings() == FINDINGS.read_text(encoding="utf-8"), "make generate writes it: read each difference"
