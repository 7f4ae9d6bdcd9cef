"""A second likely cause that outlasts the fix prevents a Pass."""

import pytest

from incident_commander._fixes.verification.cause import check_service_restored
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Citation, CitationKind, Diagnosis, Hypothesis


@pytest.mark.parametrize(
    ("before", "after", "source", "result"),
    [
        (62, 70, CitationKind.METRIC, "Fail"),
        (20, 70, CitationKind.METRIC, "Pass"),
        (62, 30, CitationKind.OBJECT, "Pass"),
        (62, 70, CitationKind.LOG, "Pass"),
        (62, 70, CitationKind.ALERT, "Pass"),
    ],
)
def test_other_cause_must_be_likely_and_observed(before: int, after: int, source: CitationKind, result: str) -> None:
    evidence = [Citation(kind=source, ref="data", value="100 %")]
    first, second = (
        Hypothesis(cause=Cause.VOLUME_FULL, confidence=c, summary="full", evidence=evidence) for c in (before, after)
    )
    assert check_service_restored([first], Diagnosis(hypotheses=[second])).result == result


@pytest.mark.parametrize(
    ("name", "confidence", "result"), [("web", 79, "Fail"), ("web", 60, "Pass"), ("db", 79, "Pass")]
)
def test_severe_throttling_that_a_crash_hid_is_not_a_recovery(name: str, confidence: int, result: str) -> None:
    web, other = (TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name=n) for n in ("web", name))
    crash = Hypothesis(cause=Cause.CRASH_AFTER_ROLLOUT, object=web, confidence=90, summary="exits")
    evidence = [Citation(kind=CitationKind.METRIC, ref="throttling", value="1.00")]
    throttled = Hypothesis(
        cause=Cause.CPU_THROTTLED, object=other, confidence=confidence, summary="slow", evidence=evidence
    )
    assert check_service_restored([crash], Diagnosis(hypotheses=[throttled])).result == result


@pytest.mark.parametrize("cause", [Cause.CPU_SATURATED, Cause.TRAFFIC_SURGE])
def test_load_that_returns_after_an_outage_is_a_recovery(cause):
    crash = Hypothesis(cause=Cause.CRASH_AFTER_ROLLOUT, confidence=90, summary="exits")
    rise = Hypothesis(cause=cause, confidence=90, summary="rose", evidence=[Citation(kind="Metric", ref="load")])
    assert check_service_restored([crash], Diagnosis(hypotheses=[rise])).result == "Pass"


STORED_GAP = "the workload's logs could not be read after the fix; check the kubelet and the pods/log permission"


@pytest.mark.parametrize("body", [{"logsUnread": True}, {"gaps": [STORED_GAP]}])
def test_unread_logs_are_inconclusive_in_current_and_stored_statements(body):
    assert check_service_restored([], Diagnosis(hypotheses=[], **body)).result == "Inconclusive"
