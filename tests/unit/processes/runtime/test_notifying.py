"""What tells people runs with the coordinator; policies have their answer also where nobody is to be told."""

from types import SimpleNamespace
from typing import Any, cast

from incident_commander._core.ports import Cluster
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.notifying import Notifying
from incident_commander._processes.runtime.process import Process
from incident_commander.settings import Settings
from tests.unit.cli.stage import FakeCluster


def test_policies_are_read_without_a_destination() -> None:
    begun: list[str] = []

    def note(component: str, *_: Any) -> None:
        begun.append(component)

    settings = Settings.from_environment({})
    process = SimpleNamespace(
        settings=settings, clock=SimpleNamespace(now=None), telemetry=None, metrics=None, repeat=note, add=note
    )
    notifying = Notifying(cast("Process", process), cast("Cluster", FakeCluster()))
    notifying.begin(cast("LeaseHold", None))
    assert begun == ["notification-policies"]
