"""Who is told what, and when: once, never in quiet hours, and further up while nobody answers."""

from datetime import datetime, timedelta
from itertools import islice
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._processes.notifier.policies import build_default_policy
from incident_commander._processes.notifier.preview import preview, replay_last_event
from incident_commander._processes.notifier.quiet_hours import next_delivery_time
from incident_commander._processes.notifier.schedule import (
    Rules,
    build_watch_filter,
    find_idle_cursors,
    list_pending_notifications,
)
from incident_commander.api.impact import Impact
from incident_commander.api.incident import Alert, AlertStatus, Claim, DestinationStatus, Phase, Snooze
from incident_commander.api.notification_policy import ACTIONABLE_EVENTS, Day, NotificationEvent
from incident_commander.api.statement import Severity
from tests.unit.processes.notifier.story import (
    ACTING,
    ASKED,
    ESCALATED,
    HEALED,
    NOON,
    OPENED,
    RESOLVED,
    Happening,
    incident,
    play,
    policy,
)

MINUTE, HOUR, DAY = timedelta(minutes=1), timedelta(hours=1), timedelta(days=1)
LADDER = {"notify": [{"destination": "chat"}], "escalation": [{"after": "5m", "destinations": ["lead"]}]}


def heard(*policies: Any, of: Any, by: str = "chat", hours: float = 48) -> list[tuple[float, str]]:
    """Minutes after noon, and events."""
    found = play(policies, of, by, NOON, NOON + hours * HOUR)
    return [(round((at - NOON) / MINUTE), event) for at, event, _ in found]


def test_without_a_policy_every_destination_hears_what_is_for_people_and_when_that_is_over() -> None:
    story = incident((NOON, OPENED), (NOON, ASKED), (NOON, ACTING), (NOON, RESOLVED))
    assert heard(of=story) == [(0, "ApprovalRequired"), (0, "Ended")]
    assert heard(of=incident((NOON, OPENED), (NOON, ACTING), (NOON, RESOLVED))) == []
    quiet = Rules((policy(notify=[{"destination": "chat", "followUp": False}]),), build_default_policy([]))
    assert [call.event for call in list_pending_notifications(quiet, story, "chat", NOON)] == ["ApprovalRequired"]


def test_an_end_waits_a_moment_for_what_it_cost() -> None:
    story = incident((NOON, ASKED), (NOON, RESOLVED), delivered=1)
    spec = policy(notify=[{"destination": "chat", "events": ["Ended"]}])
    for impact, seconds in ((None, 1), (Impact(since=NOON, until=NOON), 0)):
        status = story.status.model_copy(update={"phase": Phase.RESOLVED, "impact": impact})
        (call,) = list_pending_notifications(
            Rules((spec,), spec), story.model_copy(update={"status": status}), "chat", NOON
        )
        assert call.at == NOON + timedelta(seconds=seconds)


@pytest.mark.parametrize(
    ("match", "right"),
    [
        ({}, True),
        ({"namespaces": ["sh*"]}, True),
        ({"namespaces": ["bank"]}, False),
        ({"labels": {"team": "shop"}}, True),
        ({"labels": {"team": "bank"}}, False),
        ({"severities": ["Critical"]}, False),
        ({"kinds": ["Deployment"]}, True),
        ({"kinds": ["Node"]}, False),
        ({"outcomes": ["Escalated"]}, True),
        ({"outcomes": ["RolledBack"]}, False),
    ],
)
def test_a_policy_is_about_what_it_matches(match: dict[str, Any], right: bool) -> None:
    other = policy("other", match=match, notify=[{"destination": "lead"}])
    assert bool(heard(other, of=incident((NOON, ESCALATED)), by="lead")) is right


def test_who_is_not_told_at_once_is_told_when_nobody_answers() -> None:
    rules = policy(**LADDER)
    assert heard(rules, of=incident((NOON, ASKED)), by="lead") == [(5, "ApprovalRequired")]
    assert heard(rules, of=incident((NOON, ESCALATED)), by="lead") == [(5, "Escalated")]
    answered = incident((NOON, ASKED), (NOON + MINUTE, ACTING))
    assert heard(rules, of=answered, by="lead") == []
    claimed = incident((NOON, ESCALATED), claim=Claim(by="ann", at=NOON))
    assert heard(rules, of=claimed, by="lead") == []
    over = Alert(fingerprint="f", status=AlertStatus.RESOLVED, starts_at=NOON)
    assert heard(rules, of=incident((NOON, ESCALATED), alerts=[over]), by="lead") == []
    snoozed = incident((NOON, ESCALATED), snooze=Snooze(by="ann", until=NOON + HOUR))
    assert heard(rules, of=snoozed, by="lead") == [(60, "Escalated")]


def test_a_step_may_be_taken_though_somebody_has_answered() -> None:
    step = {"after": "1h", "unless": "Ended", "destinations": ["chat"]}
    claimed = incident((NOON, ESCALATED), claim=Claim(by="ann", at=NOON))
    found = heard(policy(notify=[{"destination": "chat"}], escalation=[step]), of=claimed)
    assert found == [(0, "Escalated"), (60, "Reminder")]


def test_reminders_come_until_somebody_answers_and_for_a_day_at_most() -> None:
    rules = policy(notify=[{"destination": "chat", "remindEvery": "6h"}])
    found = heard(rules, of=incident((NOON, ESCALATED)))
    assert found == [(0, "Escalated"), *((360 * n, "Reminder") for n in range(1, 5))]


@pytest.mark.parametrize("microseconds", [0, 1, 999_999])
@pytest.mark.parametrize("every", ["10m", "0s"])
def test_telling_comes_to_an_end_whatever_the_clock_and_the_policy_say(microseconds: int, every: str) -> None:
    now = NOON + timedelta(microseconds=microseconds)
    step = {"after": "5m", "destinations": ["chat"]}
    spec = policy(notify=[{"destination": "chat", "remindEvery": every}], escalation=[step])
    fresh = replay_last_event(incident((NOON, ESCALATED)), ["chat"], now)
    assert fresh is not None
    found = list(islice(preview(Rules((spec,), spec), fresh, "chat", now, now + HOUR), 100))
    assert len(found) < 100
    assert [call.event for _, call in found[:3]] == ["Escalated", "Reminder", "Reminder"]


def test_what_waited_through_the_night_is_told_in_the_morning_as_it_ended() -> None:
    night = {"from": "11:00", "to": "20:00"}
    rules = policy(quietHours=[night], **LADDER)
    assert heard(rules, of=incident((NOON, ASKED), (NOON + 15 * MINUTE, ESCALATED))) == [(480, "Escalated")]
    assert heard(rules, of=incident((NOON, ESCALATED), (NOON + HOUR, HEALED))) == [(480, "Ended")]
    assert heard(rules, of=incident((NOON, ESCALATED)), by="lead") == [(485, "Escalated")], "they had no chance yet"
    assert heard(rules, of=incident((NOON, ESCALATED), severity=Severity.CRITICAL)) == [(0, "Escalated")]


def test_what_one_destination_could_not_be_told_another_one_hears() -> None:
    rules = policy(**LADDER)
    story = incident((NOON, ESCALATED))
    missed = story.status.model_copy(update={"told": {"chat": DestinationStatus(missed=1)}})
    story = story.model_copy(update={"status": missed})
    assert heard(rules, of=story, by="lead") == [(0, "Escalated"), (5, "Reminder")]
    settled_before = missed.model_copy(update={"delivered": {"chat": 0, "lead": 1}})
    woken = build_watch_filter("lead", lambda: Rules((rules,), build_default_policy(["chat"])))
    assert woken(story.model_copy(update={"status": settled_before}).to_json())
    both = policy(
        notify=[{"destination": "chat"}, {"destination": "log"}, {"destination": "lead", "events": ["Opened"]}]
    )
    more = missed.model_copy(update={"delivered": missed.delivered | {"log": 1}})
    assert heard(both, of=story.model_copy(update={"status": more}), by="lead") == [], "log was told anyway"


def test_a_queue_is_woken_for_what_its_destination_lacks_and_for_nothing_else() -> None:
    rules = Rules((policy(**LADDER),), build_default_policy(["chat"]))
    chat, lead = (build_watch_filter(name, lambda: rules) for name in ("chat", "lead"))
    assert chat(incident((NOON, OPENED)).to_json()) is None
    assert chat(incident((NOON, ASKED)).to_json())
    assert lead(incident((NOON, ASKED)).to_json()), "its time may come"
    assert chat(incident((NOON, ASKED), delivered=1).to_json()) is None
    assert build_watch_filter("pager", lambda: rules)(incident((NOON, ASKED)).to_json()) is None, (
        "it is newer than the Incident"
    )
    assert build_watch_filter("chat", lambda: None)(incident((NOON, OPENED)).to_json()), "nobody knows yet"
    assert chat({}) is None


def test_whoever_has_nothing_to_wait_for_is_done_with_the_write_that_says_so() -> None:
    rules = Rules((policy(**LADDER),), build_default_policy(["chat"]))
    assert find_idle_cursors(rules, incident((NOON, OPENED)), ["chat", "lead"], NOON) == {"chat": 1, "lead": 1}
    assert find_idle_cursors(rules, incident((NOON, OPENED), (NOON, ASKED)), ["chat", "lead"], NOON) == {}
    assert find_idle_cursors(rules, incident((NOON, ASKED), (NOON, RESOLVED), delivered=1), ["lead"], NOON) == {
        "lead": 2
    }


STORIES = st.lists(
    st.tuples(st.integers(0, 600), st.sampled_from([OPENED, ASKED, ACTING, ESCALATED, HEALED])), min_size=1, max_size=6
)
CLOCK = st.integers(0, 23).map(lambda hour: f"{hour:02d}:30")
QUIET = st.fixed_dictionaries(
    {
        "timezone": st.sampled_from(["UTC", "Europe/Vienna", "America/New_York", "Asia/Kolkata"]),
        "days": st.lists(st.sampled_from([str(day) for day in Day]), unique=True, max_size=6),
        "from": CLOCK,
        "to": CLOCK,
    }
)
WISH = st.fixed_dictionaries(
    {"events": st.lists(st.sampled_from([str(event) for event in NotificationEvent]), min_size=1, unique=True)},
    optional={"remindEvery": st.sampled_from(["1h", "7m"])},
)
STEP = st.fixed_dictionaries({"after": st.sampled_from(["5m", "3h"]), "destinations": st.just(["chat"])})


@given(
    WISH,
    st.lists(QUIET, max_size=2),
    st.lists(STEP, max_size=2),
    STORIES,
    st.sampled_from(Severity),
    st.datetimes(datetime(2026, 3, 20), datetime(2026, 11, 10)),  # noqa: DTZ001 - it gets its zone below
)
def test_nothing_is_told_twice_or_lost_and_quiet_hours_are_kept(
    wish: dict[str, Any],
    quiet: list[Any],
    steps: list[Any],
    story: list[tuple[int, Happening]],
    severity: Severity,
    day: datetime,
) -> None:
    begin = day.replace(microsecond=0, tzinfo=NOON.tzinfo)
    quiet = [window for window in quiet if window["from"] != window["to"]]
    rules = policy(notify=[{"destination": "chat", **wish}], quietHours=quiet, escalation=steps)
    happened = [(begin + minutes * MINUTE, what) for minutes, what in sorted(story, key=lambda one: one[0])]
    found = play([rules], incident(*happened, severity=severity), "chat", happened[-1][0], begin + 9 * DAY)
    news = [serial for _, event, serial in found if event != "Reminder"]
    assert news == sorted(set(news)), "each once, in order"
    assert len(found) - len(news) <= 210, "reminders end"
    for at, _, _ in found:
        assert next_delivery_time(rules.spec.quiet_hours, severity, at) == at
    wanted = [
        serial
        for serial, (_, (phase, _, _)) in enumerate(happened, 1)
        if {"AwaitingApproval": "ApprovalRequired"}.get(phase, phase) in {*wish["events"]} & {*ACTIONABLE_EVENTS}
    ]
    if any(next_delivery_time(rules.spec.quiet_hours, severity, at) is None for at, _ in happened):
        return  # hours that leave no minute of the week: `doctor` says so
    waits = any(next_delivery_time(rules.spec.quiet_hours, severity, at) != at for at, _ in happened)
    lost = {serial for serial in wanted if serial not in news and not (waits and any(n > serial for n in news))}
    assert not lost
