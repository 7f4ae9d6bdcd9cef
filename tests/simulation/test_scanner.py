"""The scanner, the gateway and the operator together."""

from __future__ import annotations

from bench.prevention import FAILURES, Trial
from incident_commander.api.incident import Outcome
from incident_commander.gateway.predictions import PredictionReceiver
from incident_commander.gateway.settings import GatewaySettings
from incident_commander.history.words.forecast import build_forecast_rows
from incident_commander.scanner.config import ScannerConfig
from incident_commander.scanner.sampling import SCAN_SECONDS
from incident_commander.scanner.scan import Scanner


async def test_the_scanner_finds_a_leak_in_time_to_prevent_the_oom_kill() -> None:
    trial = Trial(next(iter(FAILURES)), 0)
    world = trial.world
    gateway = PredictionReceiver(world.cluster(), world.clock, GatewaySettings())
    scanner = Scanner(world.metrics(), world.clock, gateway.receive, ScannerConfig())
    for _ in range(int(trial.seconds / SCAN_SECONDS)):
        await trial.system.engine.run(seconds=SCAN_SECONDS)
        assert "memory" not in (await scanner.scan()).errors
        if any(incident.status.outcome is Outcome.PREVENTED for incident in trial.system.incidents()):
            break
    (incident,) = trial.system.incidents()
    assert incident.status.outcome is Outcome.PREVENTED
    assert not trial.subject.has_failed()
    assert "runs out at" in dict(build_forecast_rows(incident))["Forecast"]
