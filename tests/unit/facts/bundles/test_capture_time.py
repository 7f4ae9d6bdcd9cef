"""When a bundle without a manifest was captured: by the newest thing that happened, as long as clocks agree."""

from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.capture_time import find_log_end_time, find_newest_timestamp
from incident_commander._facts.bundles.replay import read_evidence
from tests.unit.agents.diagnosis.builders import NS
from tests.unit.facts.bundles.folders import bundle

ROLLOUT = datetime(2026, 5, 12, 14, 5, tzinfo=UTC)
EARLIER, LATER = "2026-05-12T13:25:00Z", "2026-05-12T14:05:00Z"
HOUR = timedelta(hours=1)


def made(**parts: Any) -> Object:
    meta = {"name": "a", "namespace": NS, "creationTimestamp": EARLIER, **parts.pop("metadata", {})}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": meta, **parts}


def newest(*objects: Object, logs: tuple[datetime, ...] = (), written: datetime | None = None) -> datetime | None:
    return find_newest_timestamp(objects, (), {}, logs, written)


@pytest.mark.parametrize(
    "later",
    [
        made(metadata={"creationTimestamp": LATER}),
        made(metadata={"managedFields": [{"manager": "kubectl", "time": LATER}]}),
        made(status={"conditions": [{"type": "Ready", "lastTransitionTime": LATER}]}),
        made(status={"containerStatuses": [{"state": {"running": {"startedAt": LATER}}}]}),
        made(status={"initContainerStatuses": [{"lastState": {"terminated": {"finishedAt": LATER}}}]}),
        made(spec={"renewTime": LATER}),
        made(lastTimestamp=LATER),
    ],
)
def test_what_happened_to_an_object_tells_it(later: Object) -> None:
    assert newest(made(), later) == ROLLOUT


def test_what_is_yet_to_happen_does_not() -> None:
    ends = made(
        metadata={"deletionTimestamp": "2026-05-12T15:00:00Z"},
        spec={"until": "2026-08-01T00:00:00Z"},
        status={"notAfter": "2027-01-01T00:00:00Z", "renewalTime": "2026-12-01T00:00:00Z"},
    )
    assert newest(ends, made(metadata={"creationTimestamp": LATER})) == ROLLOUT


def test_nothing_in_a_file_is_later_than_the_file() -> None:
    ahead = made(metadata={"creationTimestamp": "2026-05-14T00:00:00Z"})
    assert newest(ahead, made(lastTimestamp=LATER), written=ROLLOUT) == ROLLOUT


class TestLogs:
    def test_that_go_on_after_the_last_change_tell_it(self) -> None:
        assert newest(made(), logs=(ROLLOUT,)) == ROLLOUT

    def test_of_which_one_has_a_clock_that_is_far_off_are_outvoted_by_the_others(self) -> None:
        assert newest(made(), logs=(ROLLOUT, ROLLOUT - HOUR / 60, ROLLOUT + 7 * HOUR)) == ROLLOUT

    def test_of_which_one_is_quiet_end_with_the_other(self) -> None:
        assert newest(logs=(ROLLOUT - 50 * HOUR, ROLLOUT)) == ROLLOUT

    @pytest.mark.parametrize(
        ("text", "end"),
        [
            ("2026-05-12T14:05:00Z ready\n  at Main.run\n", ROLLOUT),
            ("2026-05-12T16:05:00+02:00 ready", ROLLOUT),
            ("2026-05-12 16:05:00 ready, by a clock of who knows where", None),
            (
                f"2026-05-12T14:05:00Z a\n{'the certificate of this and that host ' * 3} ends 2027-01-01T00:00:00Z",
                ROLLOUT,
            ),
            ("", None),
        ],
    )
    def test_end_with_the_last_line_that_names_time_and_zone(self, text: str, end: datetime | None) -> None:
        assert find_log_end_time(text) == end


def test_a_bundle_of_old_objects_is_as_old_as_its_logs(tmp_path: Path) -> None:
    log = {f"logs/{NS}/a/web.log": f"{LATER} GET / 200\n"}
    assert read_evidence(bundle(tmp_path, made(), manifest=None, files=log)).captured_at == ROLLOUT
