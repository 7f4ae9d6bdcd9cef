"""Every state of an Incident has one summary, which follows the rules and is the same in every output."""

import asyncio
import json
from functools import cache
from pathlib import Path

import pytest
import yaml

from incident_commander._adapters.destinations.content import build_content
from incident_commander._processes.notifier.messages import build_notice
from incident_commander._processes.notifier.pages import last_phase_entry
from incident_commander._reporting.reports.surroundings import ReportContext
from incident_commander._reporting.views.brief import build_brief
from incident_commander._reporting.views.detail import build_detail
from incident_commander._reporting.views.incident_report import incident_report
from incident_commander.api.incident import Incident, Phase
from incident_rehearsal._simulator.recording import record
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.scenarios.requests import FAILING_RELEASE
from incident_rehearsal._simulator.scenarios.resources import HARMFUL_FIX
from tests.unit.cli.stage import Stage, words
from tests.unit.reporting.views.summary_rules import check_rules

TESTS = Path(__file__).parents[1]
SIMULATED = {scenario.name: scenario for scenario in (FAILING_RELEASE, HARMFUL_FIX, SCENARIOS["bad-image"])}
STORED = "stored by earlier releases"


def find_incidents(value):
    if isinstance(value, dict) and value.get("kind") == "Incident" and "status" in value:
        yield Incident.model_validate(value)
    elif isinstance(value, dict | list):
        for child in value.values() if isinstance(value, dict) else value:
            yield from find_incidents(child)


@cache
def list_states(source: str) -> list[Incident]:
    if source == STORED:
        upgrades = [json.loads(path.read_text()) for path in sorted((TESTS / "simulation/upgrade").glob("*.json"))]
        released = list(yaml.safe_load_all((TESTS / "unit/released/data/incidents.yaml").read_text()))
        states = list(find_incidents([upgrades, released]))
    else:
        recording = asyncio.run(record(SIMULATED[source], 1))
        states = list({incident.status.phase: incident for _, incident in recording.states}.values())
    assert len(states) > 3
    return states


@pytest.mark.parametrize("source", [*SIMULATED, STORED])
def test_every_summary_follows_the_rules(source):
    for incident in list_states(source):
        check_rules(incident)


@pytest.mark.parametrize("source", SIMULATED)
def test_every_output_gives_the_same_four_statements(source):
    for incident in list_states(source):
        if (entry := last_phase_entry(incident)) is None:
            continue
        detail = build_detail(incident)
        api = detail.to_json()["overview"]
        report = dict(incident_report(incident, ReportContext(entry.at, entry.at), entry.at).summary)
        assert [report[label] for label in ("Problem", "Cause", "Done", "Next step")] == list(api.values())[:4]
        assert api["next"].startswith(build_brief(detail)["next"].removesuffix(" …"))

        outputs = [build_content(build_notice(incident, entry.serial, "Ended", entry.at)).text()]
        if incident.status.phase is not Phase.AWAITING_APPROVAL:  # show checks the certificate against other Agents.
            meta = incident.metadata
            outputs.append(Stage.of(incident).run("show", meta.name, "-n", meta.namespace).out)
        for output in outputs:
            assert all(api[part] in words(output) for part in ("problem", "cause", "done", "next")), output
