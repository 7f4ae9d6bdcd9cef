"""What is configured wrongly and can be done without stops nothing: people are told once a day."""

import re
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from prometheus_client import CollectorRegistry

from incident_commander._adapters.telemetry.registry import PrometheusTelemetry
from incident_commander._core.ports import PatchType
from incident_commander._processes.runtime.explaining import add_explanations
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.process import Process
from incident_commander._processes.runtime.recording import add_recording
from incident_commander.api.kinds import EVENT, INCIDENT
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.settings import Settings
from incident_rehearsal._simulator.world import World
from tests.unit.reporting.audit.stories import Story

GOOD = "good: {type: file, path: /tmp/events}"


async def test_the_coordinator_goes_on_without_and_says_why(tmp_path: Path) -> None:
    file = tmp_path / "models.yaml"
    file.write_text("models: {aws: {type: bedrock}}")
    world, telemetry, begun = World(1), PrometheusTelemetry(CollectorRegistry()), list[Any]()
    settings = Settings.from_environment({"INCIDENT_COMMANDER_LANGUAGE_MODELS_FILE": str(file)})
    process = SimpleNamespace(
        settings=settings, clock=world.clock, telemetry=telemetry, repeat=lambda name, work, lease: begun.append(work)
    )
    add_explanations(cast("Process", process), world.cluster(), cast("LeaseHold", None))
    (tell,) = begun
    for _ in range(2):
        assert await tell() == 86400
    (said,) = await world.cluster().list(EVENT, OPERATOR_NAMESPACE)
    assert said["reason"] == "LanguageModelsNotUsable"
    assert said["message"].endswith("model aws: region is missing")
    assert telemetry.registry.get_sample_value("incident_commander_language_models_unusable_total") == 1


@pytest.mark.parametrize(
    ("sinks", "waited_for", "told"),
    [
        (f"{GOOD}\nbucket: {{type: s3, bucket: b}}", ("good", "bucket"), "wait for sink bucket: region is missing"),
        (f"{GOOD}\nbucket: {{type: s3, regoin: eu}}", ("good", "bucket"), "sink bucket: .*s3 has no setting regoin"),
        ("- good", ("audit-sinks",), "wait for sink audit-sinks: .*: it must be a map"),
    ],
    ids=["something is missing", "a word is misspelt", "the whole file"],
)
async def test_an_audit_sink_that_is_configured_wrongly_counts_as_one_that_is_away_and_the_others_go_on(
    tmp_path: Path, sinks: str, waited_for: tuple[str, ...], told: str
) -> None:
    file = tmp_path / "sinks.yaml"
    file.write_text(sinks)
    world, begun, added = World(1), list[Any](), dict[str, Any]()
    telemetry = PrometheusTelemetry(CollectorRegistry())
    process = SimpleNamespace(
        settings=Settings.from_environment({"INCIDENT_COMMANDER_AUDIT_SINKS_FILE": str(file)}),
        clock=world.clock,
        telemetry=telemetry,
        repeat=lambda name, work, lease: begun.append(work),
        add=lambda name, reconcile, interest, lease: added.update({name: (reconcile, interest)}),
    )
    # Ended Incidents are kept for all of them.
    assert add_recording(cast("Process", process), world.cluster(), cast("LeaseHold", None)) == waited_for
    assert [*added] == [f"audit-{name}" for name in waited_for]
    (tell,) = begun
    await tell()
    (said,) = await world.cluster().list(EVENT, OPERATOR_NAMESPACE)
    assert said["reason"] == "AuditEventsNotDelivered"
    assert re.search(told, said["message"])
    world.add_namespace("shop")
    world.apply(INCIDENT, "shop", {"metadata": {"name": "web"}, "spec": {}})
    status = {"status": Story(now=world.clock.now()).tell().status.to_json()}
    stored = await world.cluster().patch(
        INCIDENT, "shop", "web", status, patch_type=PatchType.MERGE, subresource="status", field_manager="test"
    )
    reconcile, interest = added[f"audit-{waited_for[-1]}"]
    assert interest(stored)
    assert await reconcile("shop", "web") == 3600
    world.clock.advance(1900)
    waiting = telemetry.registry.get_sample_value("incident_commander_audit_waiting_seconds", {"sink": waited_for[-1]})
    assert waiting == pytest.approx(1900, abs=1)
