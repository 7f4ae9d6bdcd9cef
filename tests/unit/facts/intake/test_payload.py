"""Alertmanager's webhook: what is taken, what is refused and where, and what is cut."""

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._facts.intake.bounds import OMITTED_KEY
from incident_commander._facts.intake.fingerprint import compute_fingerprint
from incident_commander._facts.intake.payload import parse_notification
from incident_commander._facts.intake.skew import describe_skew, sent_start
from incident_commander.api.evaluation import is_measured
from incident_commander.api.incident import AlertStatus
from incident_commander.errors import InvalidPayload

NOW = datetime(2026, 12, 1, tzinfo=UTC)


def alert(**more: Any) -> dict[str, Any]:
    return {
        "status": "firing",
        "labels": {"alertname": "Down", "namespace": "shop"},
        "annotations": {"summary": "it is down"},
        "startsAt": "2026-01-31T12:00:00.123456789Z",
        "endsAt": "0001-01-01T00:00:00Z",
        "generatorURL": "http://prometheus/graph?g0.expr=up",
        "fingerprint": "c7f3a1b2d4e5f607",
    } | more


def webhook(*alerts: dict[str, Any], **more: Any) -> bytes:
    return json.dumps({"version": "4", "groupKey": "{}:{}", "alerts": list(alerts)} | more).encode()


def test_what_a_real_alertmanager_sent_is_understood() -> None:
    body = (Path(__file__).parent / "alertmanager-0.25.json").read_bytes()
    sent = json.loads(body)["alerts"]
    taken = parse_notification(body, NOW)
    assert taken.group_key == '{}:{alertname="KubePodCrashLooping", namespace="shop"}'
    assert taken.truncated == 2
    assert [one.labels for one in taken.alerts] == [one["labels"] for one in sent]
    assert [one.annotations for one in taken.alerts] == [one["annotations"] for one in sent]
    assert [one.status.value for one in taken.alerts] == ["resolved", "firing", "firing"]
    assert [one.ends_at is None for one in taken.alerts] == [False, True, True]
    assert [compute_fingerprint(one["labels"]) for one in sent] == [one.fingerprint for one in taken.alerts]


def test_a_firing_alert_has_its_start_in_milliseconds_and_no_end() -> None:
    [taken] = parse_notification(webhook(alert()), NOW).alerts
    assert taken.status is AlertStatus.FIRING
    assert taken.starts_at == datetime(2026, 1, 31, 12, 0, 0, 123000, UTC)
    assert taken.ends_at is None
    assert taken.fingerprint == "c7f3a1b2d4e5f607"


def test_the_end_of_a_firing_alert_is_not_taken_and_that_of_a_resolved_one_is() -> None:
    end = "2026-01-31T14:00:00+01:00"
    firing, resolved = parse_notification(webhook(alert(endsAt=end), alert(status="resolved", endsAt=end)), NOW).alerts
    assert firing.ends_at is None
    assert resolved.ends_at == datetime(2026, 1, 31, 13, tzinfo=UTC)


def test_what_grafana_adds_is_ignored() -> None:
    body = webhook(
        alert(values={"A": 1}, silenceURL="http://grafana", valueString="[ var='A' ]"),
        version="1",
        orgId=1,
        title="[FIRING:1]",
        state="alerting",
        message="**Firing**",
    )
    assert len(parse_notification(body, NOW).alerts) == 1


@pytest.mark.parametrize("version", ["4", "3", "1", "5", 4, None])
def test_the_version_of_the_webhook_refuses_nothing(version: object) -> None:
    assert len(parse_notification(webhook(alert(), version=version), NOW).alerts) == 1


def test_an_alertmanager_of_2016_is_understood() -> None:
    """Version 3: a number as groupKey, and no fingerprint."""
    sent = alert()
    del sent["fingerprint"]
    taken = parse_notification(webhook(sent, version="3", groupKey=7512930418852716431), NOW)
    assert taken.group_key == "7512930418852716431"
    assert taken.alerts[0].fingerprint == compute_fingerprint(sent["labels"])


@pytest.mark.parametrize(("count", "taken"), [("7", 7), (1.5, 1), (None, 0), (-1, 0), ("x", 0), ([], 0), (1e30, 10**6)])
def test_an_odd_number_of_truncated_alerts_costs_no_alert(count: object, taken: int) -> None:
    notification = parse_notification(webhook(alert(), truncatedAlerts=count), NOW)
    assert (len(notification.alerts), notification.truncated) == (1, taken)


def test_truncated_alerts_are_told() -> None:
    assert parse_notification(webhook(alert(), truncatedAlerts=7), NOW).truncated == 7
    assert parse_notification(webhook(alert(), truncatedAlerts=None), NOW).truncated == 0


def test_a_sender_without_group_key_is_grouped_by_its_group_labels() -> None:
    one = parse_notification(webhook(alert(), groupKey="", groupLabels={"alertname": "Down"}), NOW)
    other = parse_notification(webhook(alert(), groupKey="", groupLabels={"alertname": "Up"}), NOW)
    assert one.group_key != other.group_key


@pytest.mark.parametrize(
    ("body", "path", "says"),
    [
        (b"", "", "JSON"),
        (b"3", "", "object"),
        (b'{"alerts": 3}', "alerts", "array"),
        (b"{}", "alerts", "required"),
        (webhook({"status": "firing"}, 3), "alerts[0].labels", "required"),  # type: ignore[arg-type]
        (webhook(truncatedAlerts=5), "alerts", "truncatedAlerts is 5"),
        (b'{"alerts": [' + b"[" * 5000, "", "recursion"),
    ],
)
def test_what_holds_no_alert_is_refused_with_its_path(body: bytes, path: str, says: str) -> None:
    with pytest.raises(InvalidPayload) as refused:
        parse_notification(body, NOW)
    assert refused.value.path == path
    assert says in str(refused.value)


class TestAnOddAlert:
    """Nobody sends a second time what was refused: it costs neither itself nor the others."""

    def test_that_tells_nothing_is_counted_and_the_others_are_taken(self) -> None:
        taken = parse_notification(webhook(alert(), 7, None, {}, alert()), NOW)  # type: ignore[arg-type]
        assert (len(taken.alerts), taken.unreadable) == (2, 3)

    @pytest.mark.parametrize(
        "written",
        [
            "2026-11-30T12:00:00.5Z",
            "2026-11-30t13:00:00.500000000+01:00",
            "2026-11-30 13:00:00.5 +0100 CET m=+12.5",
            1796040000.5,
            "1796040000500",
            1796040000500000000,
            "2026-11-30T12:00:00.5",
            "2026/11/30 12:00:00.5",
            "2026-11-30T13:00:00.5+01:00[Europe/Lisbon]",
        ],
    )
    def test_has_its_start_however_it_is_written(self, written: object) -> None:
        [taken] = parse_notification(webhook(alert(startsAt=written)), NOW).alerts
        assert taken.starts_at == datetime(2026, 11, 30, 12, 0, 0, 500000, UTC)

    def test_whose_start_has_no_zone_says_that_it_was_guessed(self) -> None:
        [taken] = parse_notification(webhook(alert(startsAt="2026-11-30T12:00:00")), NOW).alerts
        assert "without a zone" in describe_skew(taken)
        assert describe_skew(parse_notification(webhook(alert()), NOW).alerts[0]) == ""

    @pytest.mark.parametrize("written", ["yesterday", "0001-01-01T00:00:00Z", None, {}, True, 10**30])
    def test_whose_start_tells_no_time_counts_from_when_it_came_and_is_the_same_again(self, written: object) -> None:
        first, again = (
            parse_notification(webhook(alert(startsAt=written)), NOW + timedelta(minutes=late)).alerts[0]
            for late in (0, 7)
        )
        assert (first.starts_at, again.starts_at) == (NOW, NOW + timedelta(minutes=7))
        assert sent_start(first) == sent_start(again)
        assert "is not a valid time" in describe_skew(first)

    def test_without_a_status_is_what_the_notification_is_or_what_its_end_says(self) -> None:
        past, ahead = "2026-11-30T12:00:00Z", "2026-12-01T12:00:00Z"
        bare = [alert(endsAt=ahead), alert(endsAt=past)]
        for one in bare:
            del one["status"]
        # As Prometheus itself tells an Alertmanager: a list, and the end of what fires lies ahead.
        taken = parse_notification(json.dumps(bare).encode(), NOW).alerts
        assert [one.status.value for one in taken] == ["firing", "resolved"]
        [taken_as_group] = parse_notification(webhook(alert(status="?"), status="RESOLVED"), NOW).alerts
        assert taken_as_group.status is AlertStatus.RESOLVED

    def test_of_grafana_without_values_was_not_measured(self) -> None:
        blind, judged = parse_notification(
            webhook(alert(values=None, valueString=""), alert(values={"B": 0}, valueString="[ var='B' value=0 ]")), NOW
        ).alerts
        assert not is_measured(blind)
        assert is_measured(judged)

    def test_has_texts_for_labels_whatever_they_were(self) -> None:
        [taken] = parse_notification(webhook(alert(labels={"code": 503, "up": False, "none": None})), NOW).alerts
        assert taken.labels == {"code": "503", "up": "false", "none": ""}

    def test_without_labels_has_those_that_all_have_in_common(self) -> None:
        [taken] = parse_notification(webhook(alert(labels=None), commonLabels={"alertname": "Down"}), NOW).alerts
        assert taken.name == "Down"

    def test_in_another_encoding_or_cut_within_a_character_is_read(self) -> None:
        body = webhook(alert(labels={"alertname": "Equipe"}))
        for odd in (body.replace(b"Equipe", b"\xc9quipe"), body.replace(b"Equipe", b"\\ud83d"), b"\xef\xbb\xbf" + body):
            assert parse_notification(odd, NOW).alerts[0].name


class TestBounds:
    def test_a_long_text_is_cut_with_a_marker_that_tells_how_much(self) -> None:
        [taken] = parse_notification(webhook(alert(annotations={"description": "x" * 5000})), NOW).alerts
        text = taken.annotations["description"]
        assert len(text) <= 1024
        kept = text.index("…")
        assert text[kept:] == f"…[cut {5000 - kept} characters]"

    def test_control_characters_become_visible_and_newlines_stay(self) -> None:
        [taken] = parse_notification(webhook(alert(annotations={"a": "x\x00y\x1b[31m\nz\u202e"})), NOW).alerts
        assert taken.annotations["a"] == "x\ufffdy\ufffd[31m\nz\ufffd"

    def test_of_too_many_labels_those_that_name_the_target_are_kept(self) -> None:
        labels = {f"a{n:03}": "v" for n in range(200)} | {"pod": "api-0", "alertname": "Down"}
        [taken] = parse_notification(webhook(alert(labels=labels)), NOW).alerts
        assert len(taken.labels) == 64
        assert taken.labels["pod"] == "api-0"
        assert taken.annotations[OMITTED_KEY].startswith("138 labels: a062, a063")

    def test_a_cut_never_changes_the_fingerprint(self) -> None:
        long, longer = ({"alertname": "Down", "x": "x" * size} for size in (5000, 5001))
        one, other = parse_notification(
            webhook(alert(labels=long, fingerprint=""), alert(labels=longer, fingerprint="")), NOW
        ).alerts
        assert one.fingerprint != other.fingerprint

    def test_a_fingerprint_that_is_no_plain_word_is_computed_anew(self) -> None:
        [taken] = parse_notification(webhook(alert(fingerprint="../../x")), NOW).alerts
        assert taken.fingerprint.isalnum()

    @given(
        st.dictionaries(st.text(max_size=300), st.text(max_size=3000), max_size=80),
        st.dictionaries(st.text(max_size=300), st.text(max_size=3000), max_size=40),
    )
    def test_every_alert_fits_an_incident(self, labels: dict[str, str], annotations: dict[str, str]) -> None:
        [taken] = parse_notification(webhook(alert(labels=labels, annotations=annotations)), NOW).alerts
        assert len(taken.labels) <= 64
        assert len(taken.annotations) <= 32
        assert all(len(k) <= 256 and len(v) <= 1024 for m in (taken.labels, taken.annotations) for k, v in m.items())
        assert len(json.dumps(taken.to_json(), ensure_ascii=False).encode()) < 40_000
