"""Kubelet timestamps become ``Log.times`` and leave the text unchanged, live and in bundles."""

from datetime import UTC, datetime

from incident_commander._core.ports import LogRef
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.bundles.writer import Record, write_bundle
from incident_commander._facts.collect.log_reader import parse_log
from incident_commander._facts.logs.transcript import IndexedLog
from incident_commander._facts.redaction.redactor import Redactor

REF = LogRef("shop", "web-0", "web")
NOON = datetime(2026, 1, 1, 12, tzinfo=UTC)


def stamp(*lines):
    return "".join(f"2026-01-01T13:00:{n:02}.000000000+01:00 {line}\n" for n, line in enumerate(lines))


def test_kubelet_time_overrides_the_local_time_of_the_application():
    log = parse_log(REF, stamp("ready", "", "2026-01-01 07:00:02 failed"), 10)
    assert log.lines == ("ready", "2026-01-01 07:00:02 failed")
    assert IndexedLog(log).get_timestamp(1) == NOON.replace(second=2)
    assert log.select([False, True]).times == (NOON.timestamp() + 2,)


def test_timestamps_of_the_application_stay_in_the_text():
    log = parse_log(REF, stamp("failed") + "at Main.run\n", 10)
    assert not log.times
    assert log.lines[0].startswith("2026")


def test_bundle_keeps_times_and_redacts_as_without_them(tmp_path):
    lines = ("password: |", "  hunter2hunter2", "-----BEGIN PRIVATE KEY-----", "QUJD" * 16, "-----END PRIVATE KEY-----")
    for name, text in ("plain", "\n".join(lines)), ("timed", stamp(*lines)):
        write_bundle(tmp_path / name, Record(NOON, ["shop"], "test", logs={REF: text}), Redactor())
    plain, timed = (read_evidence(tmp_path / name).logs[0] for name in ("plain", "timed"))
    assert timed.lines == plain.lines
    assert timed.times[0] == NOON.timestamp()
