"""Messages of events that somebody quotes in a sentence of his own."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.facts.bundles.pastes import only
from tests.unit.facts.bundles.test_pasted import found

NO_IMAGE = 'Failed to pull image "web:lates": rpc error: code = NotFound desc = docker.io/library/web:lates: not found'


@pytest.mark.parametrize(
    ("said", "reason", "cause"),
    [
        ("0/3 nodes are available: 3 Insufficient cpu.", "FailedScheduling", Cause.UNSCHEDULABLE_RESOURCES),
        (NO_IMAGE, "Failed", Cause.IMAGE_NOT_FOUND),
        ('Error: configmap "settings" not found', "Failed", Cause.CONFIG_MISSING),
        (
            'MountVolume.SetUp failed for volume "c" : configmap "settings" not found',
            "FailedMount",
            Cause.CONFIG_MISSING,
        ),
        ("Liveness probe failed: HTTP probe failed with statuscode: 503", "Unhealthy", Cause.APP_NOT_ANSWERING),
        ("Back-off restarting failed container", "BackOff", Cause.CRASH_LOOP),
    ],
)
def test_it_tells_of_a_pod_without_a_name(said: str, reason: str, cause: Cause) -> None:
    text = f"my pod does not work since today, it says {said}\n"
    assert only(text, kinds.EVENT)["reason"] == reason
    assert found(text).cause is cause


def test_it_is_about_the_only_pod_that_is_shown_and_is_not_well() -> None:
    table = "NAME    READY   STATUS    RESTARTS   AGE\nweb-1   0/1     Pending   0          3m\n"
    event = only(f"{table}\nit says 0/3 nodes are available: 3 Insufficient cpu.\n", kinds.EVENT)
    assert event["involvedObject"]["name"] == "web-1"
