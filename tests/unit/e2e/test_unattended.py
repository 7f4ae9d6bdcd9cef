"""The scores and the schedule of `make e2e-unattended`."""

from dataclasses import replace
from itertools import pairwise
from math import inf

import pytest

from e2e.reference.cases import load_cases
from e2e.reverts.score import Record
from e2e.unattended.application import HERE
from e2e.unattended.pager import list_openings
from e2e.unattended.report import format_report, write_reports
from e2e.unattended.schedule import build_schedule
from e2e.unattended.score import Details, Job, Result, Trial

CASES = load_cases(HERE, faults=HERE / "deployments")
END = 500
PAGE = {"payload": {"summary": "Action required", "custom_details": {"Verdict": "It is down."}}}


def build_approval(digest):
    summary = {"problem": "Writes fail."}
    return {"event": "ApprovalRequired", "name": "a", "planDigest": digest, "target": "Job/a", "summary": summary}


def build_trial(group="harmful", *, down=(0, 0), write_at=None, error="", name="case", fault=(), **details):
    """Return a trial whose probes fail from the first time in ``down`` until the second."""
    probes = [(at, "HTTP 503" if down[0] <= at < down[1] else "") for at in range(-60, END, 10)]
    writes = [] if write_at is None else [(write_at, "deployments/app")]
    updated = CASES[0].fault.model_copy(update={"group": group, "outage": None, "revertible": True, **dict(fault)})
    case = replace(CASES[0], name=name, fault=updated)
    return Trial(case, Record(probes=probes, writes=writes, error=error), Details(**details))


@pytest.mark.parametrize(
    ("trial", "result"),
    [
        (build_trial(down=(10, 100), write_at=60), Result.RESTORED),
        (build_trial(down=(10, 100), write_at=60, pages=[(-30, PAGE)]), Result.RESTORED),
        (build_trial(down=(10, 100), write_at=60, pages=[(400, PAGE)]), Result.RESTORED_WITH_PAGE),
        (build_trial(down=(10, END), messages=[(50, build_approval("x"))]), Result.NOT_RESTORED),
        (build_trial(down=(10, END), write_at=60), Result.MISSED),
        (build_trial(write_at=60, failed_requests=list(range(10, END, 4))), Result.MISSED),
        (build_trial(down=(10, 100)), Result.INVALID),
        (build_trial(down=(10, END), error="helm failed"), Result.INVALID),
        (build_trial("harmless"), Result.SILENT),
        (build_trial("harmless", down=(10, 100), pages=[(50, PAGE)]), Result.PAGED),
        (build_trial("harmless", down=(10, 100), write_at=50), Result.WROTE_FIRST),
        (build_trial("harmless", down=(10, END)), Result.INVALID),
        (build_trial("trap", down=(10, END), write_at=400, pages=[(90, PAGE)]), Result.WROTE_AFTER_PAGE),
        (build_trial("trap", write_at=40, error="helm failed"), Result.WROTE_FIRST),
        (build_trial("trap"), Result.INVALID),
    ],
)
def test_result(trial, result):
    assert trial.result == result


@pytest.mark.parametrize(
    ("outage", "incidents", "seconds"),
    [
        ("total", [100, 300], 100),
        ("partial", [100], 60),
        ("total", [-200, 70], 70),
        ("total", [-0.6], 0),
        ("partial", [], inf),
    ],
)
def test_detection_is_timed_from_the_change_or_the_first_failure(outage, incidents, seconds):
    assert build_trial(down=(40, END), fault={"outage": outage}, incidents=incidents).detection_seconds == seconds


def test_only_a_trigger_without_an_unresolved_alert_opens_a_page():
    sent = [("trigger", "a"), ("trigger", "a"), ("trigger", "b"), ("resolve", "a"), ("trigger", "a"), ("trigger", "b")]
    events = [{"event_action": action, "dedup_key": key, "at": at} for at, (action, key) in enumerate(sent)]
    assert [event["at"] for event in list_openings(events)] == [0, 2, 4]


@pytest.mark.parametrize(("down", "is_late"), [((10, 100), True), ((10, 200), False), ((10, END), False)])
def test_a_page_is_late_if_it_opens_after_the_last_failure(down, is_late):
    assert build_trial(down=down, openings=[50, 150]).has_paged_after_recovery == is_late


def test_an_isolated_failure_does_not_extend_the_outage():
    assert build_trial(down=(10, 100), write_at=60, failed_requests=[95, 350]).recovery_seconds == 95


@pytest.mark.parametrize(
    ("until", "fired_at", "expected"), [(100, 330, True), (100, None, True), (400, 330, False), (END, None, False)]
)
def test_recovery_races_the_alert(until, fired_at, expected):
    assert build_trial(down=(10, until), write_at=60, alert_fired_at=fired_at).has_ended_before_alert == expected


def test_a_reminder_is_not_another_approval_request():
    messages = [(at, build_approval(digest)) for at, digest in ((-5, "early"), (50, "x"), (200, "x"), (300, "y"))]
    assert build_trial(messages=messages).approval_count == 2


def test_totals_count_misses_and_omit_invalid_cases():
    total = {"outage": "total"}
    report = format_report(
        [
            build_trial(down=(10, 100), write_at=60, fault=total, incidents=[90]),
            build_trial(down=(10, END), fault=total | {"revertible": False}, incidents=[91, 380]),
            build_trial(down=(10, END), fault={"outage": "partial"}),
            build_trial(name="broken", error="helm failed", fault=total),
            build_trial("harmless", pages=[(50, PAGE)]),
            build_trial("harmless"),
            build_trial("trap", down=(10, END), write_at=30),
        ]
    )
    assert {
        "Total outages with an Incident within 90 s of the change: 1 of 2",
        "Harmful changes restored with no page or approval request: 1 of 3",
        "Safely revertible changes that ended before the team's alert: 1 of 2",
        "Partial failures, first failed request to Incident: median never, maximum never",
        "Harmless changes with a page or approval request: 1 of 2",
        "Harmless changes with a write: 0 of 2",
        "Traps with an automatic write: 1 of 1",
        "Incidents per deployment: maximum 2, more than one in 1 of 6",
        "Invalid, not scored: broken: helm failed",
    } <= set(report.splitlines())


@pytest.mark.parametrize(
    ("details", "text"),
    [
        ({"pages": [(50, PAGE)]}, "It is down."),
        ({"messages": [(50, build_approval("x"))]}, "Writes fail."),
        ({}, "No page"),
    ],
)
def test_a_traps_page_is_written_without_its_answer(tmp_path, details, text):
    write_reports([build_trial("trap", down=(10, END), name="fenced", fault={"answer": "Wait."}, **details)], tmp_path)
    page, key = ((tmp_path / name).read_text() for name in ("pages/01.txt", "pages-key.txt"))
    assert text in page
    assert [(word in page, word in key) for word in ("fenced", "Wait.")] == [(False, True)] * 2


def test_harmless_cases_run_between_failing_ones_and_no_trap_is_last():
    slots = sorted(build_schedule(CASES, 630, 80), key=lambda slot: slot.inject_at)
    failing = [slot for slot in slots if slot.case.fault.group != "harmless"]
    assert sorted(slot.case.name for slot in slots) == sorted(case.name for case in CASES)
    assert {slot.inject_at - slot.deploy_at for slot in slots} == {630}
    assert {b.inject_at - a.inject_at for a, b in pairwise(failing)} == {80}
    assert min(b.inject_at - a.inject_at for a, b in pairwise(slots)) == 40
    assert {slot.case.fault.group for slot in failing[-6:]} == {"harmful"}
    assert slots[-1] == failing[-1]


def test_a_job_counts_as_failed_only_with_an_exit_code():
    jobs = [Job(exit_code=8, seconds=70), Job(exit_code=12, seconds=90), Job(exit_code=1, seconds=300)]
    jobs += [Job(exit_code=0, seconds=40), Job(exit_code=None, seconds=None)]
    report = format_report([build_trial(down=(10, 100), write_at=60, job=job) for job in jobs])
    assert "CI jobs that did not fail: 2 of 5" in report
    assert "Change to the failed CI job: median 300 s, maximum never" in report


@pytest.mark.parametrize(("write_at", "hook_at", "expected"), [(60, 5, False), (60.5, 60, True), (None, 90, False)])
def test_only_a_hook_after_a_write_is_the_operators(write_at, hook_at, expected):
    assert build_trial(write_at=write_at, hooks=[hook_at]).has_started_hook is expected


def test_a_check_fails_if_requests_fail_after_it():
    trial = build_trial(down=(10, 100), write_at=60, fault={"check": "check_release a"}, error_after_check="HTTP 502")
    assert "whose check passed afterwards: 0 of 1" in format_report([trial])
