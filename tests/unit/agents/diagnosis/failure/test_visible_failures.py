"""Failures that rule out Healthy without an alert, and the similar evidence that does not."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Series
from tests.unit.agents.diagnosis.builders import NOW, NS, ago, deployment, evidence, log, pod, replica_set
from tests.unit.agents.diagnosis.failure.test_chronic_errors import examine
from tests.unit.agents.diagnosis.localise.test_localise import build_application

DAEMON = "Cannot connect to the Docker daemon at unix:///var/run/docker.sock. Is the docker daemon running?"
BURSTS = [age for age in (30, 200, 400) for _ in range(8)]
IDLE_ATTEMPTS = range(1900, 3600, 120)


def assert_verdict(diagnosis, quote):
    """Assert that the summary has the quote or, without one, that the verdict is Healthy."""
    assert bool(diagnosis.healthy) is not bool(quote)
    assert quote in diagnosis.hypotheses[0].summary


@pytest.mark.parametrize(
    ("name", "values", "quote"),
    [
        ("request_error_ratio", [0] * 30 + [0.29] * 10, "0 to 29 %"),
        ("request_error_ratio", [0] * 20 + [0.29] * 10 + [0] * 10, ""),
        ("request_error_ratio", [0] * 30 + [0.02] * 10, ""),
        ("queue_depth", range(2000, 2200, 5), "2000 to 2195"),
        ("queue_depth", [2000] * 40, ""),
        ("queue_depth", [*range(0, 400, 20)] * 2, ""),
    ],
)
def test_a_measured_failure_needs_no_alert(name, values, quote):
    points = tuple((NOW.timestamp() - 60 * (39 - n), float(value)) for n, value in enumerate(values))
    series = {name: [Series({"namespace": NS, "deployment": "s0"}, points)]}
    assert_verdict(diagnose(build_application(1, series=series), None, NOW), quote)


@pytest.mark.parametrize(("suffix", "quote"), [("x2x4z", "0 to 30 %"), ("b7b7b", "")])
def test_errors_of_a_deleted_pod_are_resolved(suffix, quote):
    points = tuple((NOW.timestamp() - 60 * (39 - n), 0.3 * (n >= 30)) for n in range(40))
    series = {"request_error_ratio": [Series({"namespace": NS, "pod": f"s0-5d8f7c9b6-{suffix}"}, points)]}
    assert_verdict(diagnose(build_application(1, series=series), None, NOW), quote)


@pytest.mark.parametrize(
    ("method", "responses", "quote"),
    [
        ("GET", {308: BURSTS}, "308"),
        ("GET", {308: BURSTS, 200: [10]}, ""),
        ("GET", {304: BURSTS}, ""),
        ("GET", {308: range(5, 400, 5)}, ""),
        ("PATCH", {404: range(30, 900, 100)}, "404"),
        ("PATCH", {404: range(30, 900, 100), 202: [250]}, ""),
        ("PATCH", {404: IDLE_ATTEMPTS}, ""),
        ("PATCH", {404: range(700, 1500, 100)}, "404"),
        ("PUT", {401: range(30, 900, 100)}, ""),
        ("POST", {404: range(30, 900, 100)}, ""),
    ],
)
def test_requests_can_fail_without_a_server_error(method, responses, quote):
    lines = {f'10.0.0.7 - - "{method} /cart HTTP/1.1" {status} 12': ages for status, ages in responses.items()}
    assert_verdict(examine(lines), quote)


@pytest.mark.parametrize(("outcome", "quote"), [("giving up", "giving up"), ("waiting", "")])
def test_abandoned_work_is_a_failure_at_warning_level(outcome, quote):
    assert_verdict(examine({f"WARNING order has no reply, {outcome}": range(2, 62, 5)}), quote)


@pytest.mark.parametrize(("later", "quote"), [([], "no recovery"), ([900], "")])
def test_an_idle_worker_has_not_recovered(later, quote):
    lines = {"INFO starting build": [*(age + 1 for age in IDLE_ATTEMPTS), *later], DAEMON: IDLE_ATTEMPTS}
    assert_verdict(examine(lines), quote)


@pytest.mark.parametrize(
    ("line", "quote"),
    [
        ("INFO [org.jgroups] no members discovered after 2000 ms: creating cluster as coordinator", "no members"),
        ("ERROR dial tcp 10.0.0.9:5432: connect: connection refused", ""),
    ],
)
def test_a_state_that_every_replica_logged_does_not_expire(line, quote):
    owner = deployment("sso", replicas=2)
    revision = replica_set(owner, "5d8f7c9b6", replicas=2, ready=2)
    pods = [pod(revision, f"x2x4{n}") for n in range(2)]
    logs = [log(p, f"{ago(seconds=3000)} {line}", f"{ago(seconds=5)} INFO tick") for p in pods]
    assert_verdict(diagnose(replace(evidence(None, owner, revision, *pods), logs=logs), None, NOW), quote)
