"""What is said when no analyser knows a cause: the complaint that explains most, or silence."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.complaints.generic import add_error_detail
from incident_agents._diagnosis.engine import Workup, run_diagnosis
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.report.report import report_of
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Citation, CitationKind
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    crash_looping,
    deployment,
    event,
    evidence,
    log,
    node,
    pod,
    replica_set,
    template,
)
from tests.unit.agents.diagnosis.symptoms.test_alerted import firing

ARGUMENTS = ["--owner-id=green", "--once=no"]
SYNC = deployment("dns-sync", replicas=1, template=template("dns-sync", container(args=ARGUMENTS)))
RS = replica_set(SYNC, "6d4b75cb6d")
POD = pod(RS, "abcde")
PASSED_OVER = "level=info msg=\"Skipping web.example.com: owner id does not match, found: 'blue', required: 'green'\""
EVERYDAY = 'level=info msg="all records are up to date"', 'level=warn msg="answer took 312 ms"'


def said(
    *lines: str, called: bool = False, pasted: bool = False, notes: tuple[str, ...] = (), minutes: int = 30
) -> Workup:
    stamped = [f"2026-03-03T11:{60 - minutes + n % minutes:02}:00Z {line}" for n, line in enumerate(lines * 5)]
    found = evidence(None, SYNC, RS, POD, node(), logs=[log(POD, *sorted(stamped))])
    alerts = [firing("ProbeFailed", instance="https://web.example.com")] if called else []
    found = replace(found, alerts=alerts, pasted=pasted, notes=[Note("pasted-1", notes)] if notes else ())
    return run_diagnosis(found, None, NOW)


def test_an_alert_gets_the_complaint_that_names_whom_it_is_about_and_the_setting_behind_it() -> None:
    report = report_of("shop", said(PASSED_OVER, *EVERYDAY, called=True))
    assert report.verdict is Verdict.UNKNOWN
    assert report.lead is not None
    assert str(report.lead.subject) == "Deployment/shop/dns-sync"
    assert "owner id does not match" in report.headline
    assert "--owner-id in the arguments of container web" in report.lead.next_step.text


def test_everyday_lines_are_no_lead_whoever_was_called() -> None:
    report = report_of("shop", said(*EVERYDAY, called=True))
    assert (report.verdict, report.lead) == (Verdict.UNKNOWN, None)


def test_nobody_is_called_for_a_complaint_that_nobody_feels() -> None:
    assert said(PASSED_OVER, *EVERYDAY).verdict is Verdict.HEALTHY


@pytest.mark.parametrize(
    ("line", "verdict"),
    [
        ("error: failed to patch: database space exceeded", Verdict.UNKNOWN),
        ("Warning: v1 ComponentStatus is deprecated in v1.19+", Verdict.HEALTHY),
    ],
)
def test_what_was_pasted_is_only_healthy_when_nothing_in_it_complains(line: str, verdict: Verdict) -> None:
    assert said(*EVERYDAY, pasted=True, notes=("$ kubectl get pods", line)).verdict is verdict


def test_a_crash_that_nobody_knows_gets_the_advice_of_its_own_words() -> None:
    sick = pod(RS, "fghij", crash_looping())
    words = log(sick, "FATAL plan 7 was retired, and is no longer accepted", previous=True)
    found = evidence(None, SYNC, RS, sick, node(), logs=[words])
    root = report_of("shop", run_diagnosis(found, None, NOW)).roots[0]
    assert root.next_step is not None
    assert root.next_step.text == 'Investigate this message: "plan 7 was retired, and is no longer accepted".'


def test_a_finding_that_only_says_where_gets_the_advice_for_what_it_cites() -> None:
    words = "server returned HTTP status 429: maximum active stream limit exceeded when trying to create stream"
    cited = Citation(kind=CitationKind.LOG, ref="shop/alloy-1/alloy", path="line 7", value=words)
    found = Finding(Cause.DEPENDENCY_SLOW, None, 60, "loki limits its callers", (cited,), {"reason": "RateLimited"})
    assert "Remove the label" in add_error_detail(Case(evidence(None), None, NOW), found).facts["remedy"]


def test_a_probe_that_found_the_container_ended_says_nothing_of_why() -> None:
    sick = pod(RS, "fghij", crash_looping())
    errored = (
        "Readiness probe errored and resulted in unknown state: rpc error: code = NotFound desc = failed to exec in "
        "container: failed to load task: no running task found: task 0a1b not found: not found"
    )
    found = evidence(None, SYNC, RS, sick, node(), event(sick, "Unhealthy", errored))
    root = report_of("shop", run_diagnosis(found, None, NOW)).roots[0]
    assert "not found" not in (root.next_step.text if root.next_step else "") + str(root)
