"""People paste the middle or the end of a description: whose it is, its own lines tell."""

import re

import pytest

from incident_commander.api.causes import Cause
from tests.unit.facts.bundles.test_pasted import MEMORY, found

EVENTS = """\
Events:
  Type     Reason     Age                From               Message
  ----     ------     ----               ----               -------
  Normal   Scheduled  55s                default-scheduler  Successfully assigned chat/bot-6c5f5c9f8b-kd4gx to node-1
  Warning  Failed     14s (x4 over 54s)  kubelet            Error: %s
  Warning  BackOff    2s (x5 over 53s)   kubelet            Back-off restarting failed container bot in pod bot
"""
NOT_FOUND = 'failed to start container "bot": exec: "npm start": executable file not found in $PATH: unknown'
ROOT = "container has runAsNonRoot and image has non-numeric user (node), cannot verify user is non-root"
PULL = 'Failed to pull image "hub.example/web:2": 429 Too Many Requests: toomanyrequests: pull rate limit'
CONTAINER = """\
    State:          Waiting
      Reason:       CrashLoopBackOff
    Last State:     Terminated
      Reason:       OOMKilled
      Exit Code:    137
    Ready:          False
    Restart Count:  9
    Limits:
      memory:  256Mi
"""


def without_heading(text: str) -> str:
    return "".join(line for line in text.splitlines(keepends=True) if "Warning" in line)


def test_events_alone_tell_of_a_container_that_cannot_be_started() -> None:
    top = found(EVENTS % NOT_FOUND)
    assert (top.cause, str(top.object)) == (Cause.BAD_COMMAND, "Deployment/chat/bot")
    assert '"npm start": executable file not found' in top.summary
    assert "each argument separately" in top.facts["remedy"]


def test_rows_without_their_heading_tell_the_same() -> None:
    assert found(f"it was fine yesterday\n\n{without_heading(EVENTS % NOT_FOUND)}").cause is Cause.BAD_COMMAND


def test_why_a_container_cannot_be_made_stands_in_an_event() -> None:
    refused = without_heading(EVENTS % ROOT).splitlines(keepends=True)[0]
    assert found(refused).cause is Cause.POD_SECURITY_REFUSED


def test_an_advice_is_kept_where_nobody_knows_whose_pod_it_is() -> None:
    described = f"Events:\n  Warning  Failed  12s (x8 over 2m)  kubelet  Error: {ROOT}\n"
    assert "pod template of the application to the UID of user node" in found(described).facts["remedy"]


def test_an_image_that_is_not_pulled_is_told_by_events_alone() -> None:
    pulling = "".join((EVENTS % "").replace("Error: ", PULL).splitlines(keepends=True)[:-1])
    assert found(pulling).cause is Cause.IMAGE_REGISTRY_UNREACHABLE


@pytest.mark.parametrize("columns", [0, 4])
def test_the_state_of_a_container_is_read_without_its_name(columns: int) -> None:
    lines = (line[4 - columns :] for line in CONTAINER.splitlines(keepends=True))
    assert found("".join(lines)).cause is Cause.MEMORY_LIMIT_TOO_LOW


def test_what_journals_and_other_readers_print_is_heard() -> None:
    swap = "Dec 02 07:11:02 k8s-3 kubelet[2211]: E1202 run.go:74] running with swap on is not supported\n"
    assert found(swap).cause is found(f"$ journalctl -u kubelet | tail\n{swap}").cause is Cause.KUBELET_DOWN
    old = "A server is already running (pid: 1, file: /app/tmp/pids/server.pid).\nExiting\n"
    assert "pid file" in found(f"$ docker logs web\n{old}").facts["remedy"]


def test_the_status_of_a_custom_resource_tells_what_is_wrong_without_its_name() -> None:
    status = """\
Status:
  Conditions:
    Message:  chart pull error: 401 Unauthorized
    Reason:   ChartPullFailed
    Status:   False
    Type:     Ready
"""
    first = found(status)
    assert (first.cause, first.object) == (Cause.CUSTOM_RESOURCE_FAILED, None)
    assert first.summary.startswith("the resource is not ready: chart pull error")


@pytest.mark.parametrize(
    ("columns", "row", "cause", "said"),
    [
        (
            "Type           Status  Reason                   Message",
            "ScalingActive  False   FailedGetResourceMetric  no metrics returned from resource metrics API",
            Cause.HPA_CANNOT_SCALE,
            "the HPA cannot scale",
        ),
        (
            "Type   Status   LastHeartbeatTime                LastTransitionTime               Reason       Message",
            "Ready  Unknown  Mon, 21 Dec 2026 16:40:51 +0000  Mon, 21 Dec 2026 16:41:51 +0000  NotReported  Stopped",
            Cause.NODE_NOT_READY,
            "the node is not ready",
        ),
    ],
)
def test_conditions_tell_by_their_columns_whose_they_are(columns: str, row: str, cause: Cause, said: str) -> None:
    first = found(f"Conditions:\n  {columns}\n  {re.sub('[^ ]', '-', columns)}\n  {row}\n")
    assert (first.cause, first.object) == (cause, None)
    assert first.summary.startswith(said)


def test_containers_may_come_first() -> None:
    text = MEMORY[MEMORY.index("Containers:") :]
    assert found(text).cause is Cause.MEMORY_LIMIT_TOO_LOW
