"""The reason in a paste survives later errors, shortening, wrapping and lost formatting."""

import textwrap

import pytest

from incident_agents._diagnosis.verdict import Verdict
from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander._facts.bundles.pasted.pieces import iter_pieces
from incident_commander._facts.logs.gist import extract_message
from incident_commander.api import kinds
from tests.unit.agents.diagnosis.pasted.test_pasted_pods import NOW, diagnosed
from tests.unit.facts.bundles.pastes import objects

REASON = "timetable 12 was written for a different depot than this one"
ID = "5e" * 32
CHAIN = f"cannot stop task {ID}: calling the shim of task {ID}: reading the state of the tram depot: {REASON}"
FULL = "write /depot/journal: no space left on device"
MOUNT = f'MountVolume.SetUp failed for volume "timetables" : rpc error: code = Internal desc = cannot publish: {REASON}'
PROBE = "Warning  Unhealthy  40m (x2 over 41m)  kubelet  Liveness probe failed: HTTP probe failed with statuscode: 500"


def summarise(text: str) -> str:
    return diagnosed(text).hypotheses[0].summary


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (f"{FULL}\nERROR could not load module planner", "no space left"),
        ("mkdir /depot/run: read-only file system\nFATAL planner failed: exit status 1", "read-only"),
        ("read /depot/a: input/output error\nerror loading planner", "input/output"),
        ("stat /depot: stale NFS file handle\nSqliteError: disk I/O error (SQLITE_IOERR)", "stale NFS"),
        (f"ERROR {REASON}\nERROR planner failed", REASON),
        (f"{FULL}\nFATAL {REASON}", REASON),
        (f"{FULL}\nFATAL planner failed: licence expired", "licence expired"),
        (f"{FULL}\nINFO retry succeeded\nFATAL planner failed", "planner failed"),
    ],
)
def test_the_informative_error_is_quoted(text, reason):
    assert reason in summarise(text).partition(";")[0]


def test_a_log_alone_shows_no_restarts():
    assert "keeps exiting" not in summarise(f"FATAL {REASON}")
    assert "keeps exiting" in summarise(f"tram-0   0/1   CrashLoopBackOff   5   8m\n\nFATAL {REASON}")


@pytest.mark.parametrize(
    "line",
    [
        f"ERROR {CHAIN}",
        f'E0203 10:00:00.000001 7 tram.go:9] "Stop failed" err="{CHAIN}" pod="city/tram-0" task={{"ID":"{ID}"}}',
        f'level=error msg="Stop failed" error="{CHAIN}" task={ID}',
    ],
    ids=["plain", "klog", "logfmt"],
)
def test_shortening_keeps_the_reason(line):
    assert REASON in extract_message(line, 130)
    assert all(len(extract_message(line, limit)) <= limit for limit in range(20, 300, 7))
    assert summarise(line).count(REASON) == 1


def test_a_secret_is_not_abbreviated_as_an_id():
    assert ID[:12] not in extract_message(f"ERROR login with token={ID} failed: {REASON}", 100)


@pytest.mark.parametrize("message", [MOUNT, f'level=error msg="the planner did not accept the upload, since {REASON}"'])
@pytest.mark.parametrize("width", [72, 80, 100])
def test_a_wrapped_error_is_joined(message, width):
    assert REASON in summarise(textwrap.fill(message, width))


def test_a_terminal_wraps_within_words():
    assert next(iter_pieces([MOUNT[:70], MOUNT[70:140], MOUNT[140:]])).lines == [MOUNT, "", ""]


@pytest.mark.parametrize("line", ["any ideas?", "We use NFS.", "2026-02-03 10:00:00 retrying", MOUNT])
def test_a_separate_line_is_not_joined(line):
    assert next(iter_pieces([MOUNT, line])).lines == [MOUNT, line]


@pytest.mark.parametrize("row", [f"**{PROBE}**", f"`{PROBE}`", " ".join(PROBE.split())])
def test_a_formatted_event_keeps_its_age_and_count(row):
    assert [event["count"] for event in objects(row, kinds.EVENT)] == [2]
    assert diagnose_bundle(build_bundle([("paste", row.encode())], NOW)).verdict is Verdict.INCONCLUSIVE


def test_an_event_table_survives_collapsed_spaces():
    heading = "Events:\nType Reason Age From Message\n---- ------ ---- ---- -------\n"
    assert REASON in summarise(f"{heading}Warning FailedMount 2m (x3 over 5m) kubelet {MOUNT}")


@pytest.mark.parametrize("row", ["{}   Error", "city {} Error", "{}   0/1   Error", "{} 0/1 Error 0 5m"])
def test_filtered_rows_are_pods(row):
    summary = diagnosed("\n".join(map(row.format, ("fares-x2k4q", "timetables-b7n5z")))).hypotheses[-1].summary
    assert all(text in summary for text in ("2 of 2 workloads", "fares", "timetables"))


def test_a_running_pod_without_its_ready_column_has_unknown_health():
    diagnosis = diagnosed("tram-7d9f8c6b5d-x2k4q   Running")
    assert not diagnosis.healthy
    assert "not healthy" not in diagnosis.hypotheses[0].summary


def test_an_old_event_explains_a_pod_only_while_it_is_pending():
    event = f"  Warning  FailedMount  3h (x8 over 4h)  kubelet  {MOUNT}\n"
    assert REASON in summarise(event)
    assert REASON not in summarise(f"{event}  Normal   Started      2h               kubelet  Started container tram")


@pytest.mark.parametrize("error", ["Aborting journal on device sdc-8.", "I/O error, dev sdc, sector 8"])
def test_a_block_device_is_not_assumed_to_be_local(error):
    remedy = diagnosed(f"$ dmesg\n[81.2] {error}").hypotheses[0].facts["remedy"]
    assert remedy.index("network volume") < remedy.index("drain")
