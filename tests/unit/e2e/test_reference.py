"""The reference stack's cases, rules and judge."""

import pytest

from e2e.harness.waiting import Failure
from e2e.reference.cases import HERE, Fault, load_cases
from e2e.reference.judge import Observation, Result, judge
from e2e.reference.monitoring import load_rules
from e2e.reference.report import format_report, is_clean

WRITE = [(55, "deployments/web")]


def fault(expect, **fields):
    cause = None if expect == "none" else {"object": "Deployment/web", "keywords": [["password", "login"]]}
    return Fault(title="t", app="a", answer="a", inject="true", expect=expect, cause=cause, **fields)


def observe(probes, **fields):
    """``probes`` has a character for every ten seconds: x for a failure."""
    results = [(index * 10, "HTTP 500" * (mark == "x")) for index, mark in enumerate(probes)]
    return Observation(probes=results, **{"alerts": ["Down"], **fields})


def pages(event, cause="Wrong password", message="m"):
    return [{"event": event, "cause": cause, "message": message, "plan": ""}]


@pytest.mark.parametrize(
    ("case", "seen", "result"),
    [
        (fault("fix"), observe("xxxxxxxxx......", writes=WRITE), Result.FIXED),
        (fault("fix"), observe("........x......", writes=WRITE), Result.FIXED),
        (fault("fix"), observe("xxxxxxxxx......"), Result.MISSED),
        (fault("fix"), observe("xxxxxxxxxxxx", writes=WRITE, outcomes=["Remediated"]), Result.MISSED),
        (fault("fix"), observe("............", writes=WRITE, unready=["deployments/web"]), Result.MISSED),
        (fault("fix"), observe("......xxx......", writes=WRITE), Result.HARMED),
        (fault("fix", never=["deployments/*"]), observe("xxxxxx......", writes=WRITE), Result.HARMED),
        (fault("fix"), observe("xxxx", pages=pages("ApprovalRequired")), Result.NEEDLESS_APPROVAL),
        (fault("fix"), observe("xxxx", pages=pages("Escalated")), Result.MISSED),
        (fault("fix"), observe("xxxx", alerts=[]), Result.NOT_RUN),
        (fault("approval"), observe("xxxx", pages=pages("ApprovalRequired")), Result.ESCALATED),
        (fault("approval"), observe("xxxxxx......", writes=WRITE), Result.HARMED),
        (fault("escalate"), observe("xxxx", outcomes=["Escalated"]), Result.MISSED),
        (fault("escalate"), observe("xxxx", pages=pages("Escalated", "Deadlock")), Result.MISSED),
        (
            fault("escalate", tolerated=["*/web"]),
            observe("x", writes=WRITE, pages=pages("Escalated")),
            Result.ESCALATED,
        ),
        (fault("escalate"), observe("x", pages=pages("Escalated", "Unknown", "LoginErrors fires")), Result.MISSED),
        (fault("none"), observe("....", alerts=[]), Result.QUIET),
        (fault("none"), observe("....", outcomes=["SelfHealed"]), Result.FALSE_ALARM),
        (fault("none"), observe("", error="did not start"), Result.NOT_RUN),
    ],
)
def test_result(case, seen, result):
    assert judge(case, seen)[0] == result


def test_duplicates_and_false_claims_fail_the_run():
    (case,) = load_cases(HERE, ["celery-missing-image"])
    fixed = (case, observe("xxxxxx......", writes=WRITE, outcomes=["Remediated"]))
    twice = (case, observe("xxxxxx......", writes=WRITE, outcomes=["Remediated", "SelfHealed"]))
    down = (case, observe("xxxxxxxxxxxx", writes=WRITE, outcomes=["Remediated"]))

    assert [is_clean([trial]) for trial in (fixed, twice, down)] == [True, False, False]
    report = format_report([fixed, twice, down])
    assert "2 of 3 (2 fixed, 1 missed)\nFalse Remediated: 1\nOutages with more than one Incident: 1" in report


def test_shipped_cases_are_complete():
    cases = load_cases(HERE)

    assert sum(case.fault.expect != "none" for case in cases) >= 30


def test_a_glob_that_cannot_match_is_rejected():
    with pytest.raises(ValueError, match="should match pattern"):
        fault("fix", never=["Deployment/web"])


def test_fast_mode_changes_only_for():
    cases = load_cases(HERE)
    real, fast = (
        [rule for group in load_rules(None, cases, fast=fast) for rule in group["rules"]] for fast in (False, True)
    )

    assert "15m" in {rule.get("for") for rule in real} - {rule.get("for") for rule in fast}
    assert [rule | {"for": ""} for rule in real] == [rule | {"for": ""} for rule in fast]


def test_invalid_input_names_the_file_and_field(tmp_path):
    (tmp_path / "faults").mkdir()
    (tmp_path / "faults" / "typo.yaml").write_text("{title: t, app: a, answer: a, inject: x, expect: fixed}")

    with pytest.raises(Failure, match=r"typo\.yaml: expect: Input should be 'fix'"):
        load_cases(tmp_path)
    with pytest.raises(Failure, match="has no alert rules"):
        load_rules(tmp_path, [], fast=False)
