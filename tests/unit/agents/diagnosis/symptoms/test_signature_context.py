"""A signature needs its context, and an error without a signature is quoted."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.pasted.test_pasted_advice import reported

ERROR = "2026-03-01T10:00:00Z ERROR "
NOT_SERVED = "the server could not find the requested resource"
AUTOSCALER = """Name:         cart
Namespace:    shop
Reference:    Deployment/cart
Min replicas: 2
Max replicas: 6
Conditions:
  Type           Status  Reason  Message
  ----           ------  ------  -------
  ScalingActive  False   Failed  {}
"""


def render(text: str) -> str:
    return reported(text).model_dump_json(include={"headline", "hypotheses", "do"})


@pytest.mark.parametrize(
    ("line", "is_collision"),
    [
        ('gateway: cannot bind "0.0.0.0:tcp://10.96.4.7:8080"', True),
        ("queue address amqp://broker:tcp://10.96.4.7:5672/ is malformed", True),
        (ERROR + "listen tcp: address :tcp://10.96.4.7:80: too many colons in address", True),
        (ERROR + "cannot reach port tcp://10.96.4.7:5555: connection refused", False),
        (ERROR + "invalid reply from tcp://10.96.4.7:5555", False),
        (ERROR + "bad state: map[CACHE_PORT:tcp://10.96.4.7:6379]", False),
        ("2026-03-01T10:00:00Z INFO listening on port tcp://10.96.4.7:5555", False),
    ],
)
def test_a_service_variable_collides_only_where_its_value_is_rejected(line, is_collision):
    assert ("enableServiceLinks" in render(f"starting\n{line}\n")) == is_collision


@pytest.mark.parametrize(
    "row",
    [
        "40s (x9 over 4m)   Warning   FailedMount   Pod/db-0   {}",
        "40s (x9 over 4m) Warning FailedMount Pod/db-0 {}",
        "shop   40s   Warning   FailedMount   Pod/db-0   {}",
        "{}",
    ],
)
def test_a_denied_resize_is_a_volume_failure(row):
    message = 'MountVolume.MountDevice failed while expanding volume for volume "v" : xfs_growfs: Permission denied'
    text = row.format(message)
    assert [hypothesis.cause for hypothesis in reported(text).hypotheses] == [Cause.VOLUME_MOUNT_FAILED]
    assert "xfs_growfs" in render(text)


@pytest.mark.parametrize(
    ("line", "is_account"),
    [
        ("3m (x4 over 9m)   Warning   FailedKillPod   Pod/web-0   unable to signal init: permission denied", False),
        ("Warning FailedToUpdateEndpoint failed to update: 401 Unauthorized", False),
        (ERROR + "tune2fs: Permission denied while trying to change the journal", False),
        (ERROR + "setrlimit failed: operation not permitted", False),
        (ERROR + "rpc error: code = PermissionDenied desc = not in group", True),
    ],
)
def test_only_a_servers_denial_is_attributed_to_the_applications_account(line, is_account):
    assert ("application's account" in render(line)) == is_account


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        (AUTOSCALER.format(f"no memory metrics: {NOT_SERVED} (get pods.metrics.k8s.io)"), "metrics-server"),
        (AUTOSCALER.format(f"no metric rps: {NOT_SERVED} (get pods.custom.metrics.k8s.io)"), "an adapter"),
        (AUTOSCALER.format(f"no scale: {NOT_SERVED} (get workers.example.test)"), "workers.example.test"),
        (f"$ kubectl top no\nError from server (NotFound): {NOT_SERVED} (get nodes.metrics.k8s.io)", "metrics-server"),
    ],
)
def test_an_api_that_the_platform_lacks_is_no_reason_to_upgrade_the_application(text, advice):
    output = render(text)
    assert advice in output
    assert "Upgrade the application" not in output


@pytest.mark.parametrize(
    "ending",
    [
        "indexer: shard layout v9 is unsupported\nindexer exited with code 3",
        "indexer: bad magic number in layout v9\nindexer terminated with exit code 3",
        "indexer: invalid shard layout v9",
    ],
)
def test_an_unknown_error_is_quoted(ending):
    report = reported(f"reading settings\n{ending}\n")
    assert ("layout v9" in report.headline, report.hypotheses) == (True, [])


def test_a_log_that_continues_after_an_odd_word_shows_no_failure():
    assert reported("commit: unknown\nserving\n").verdict == "Inconclusive"
