"""A seeded slice of ``make test-properties``."""

import random

import pytest

from bench.properties import (
    DATA,
    EXAMPLES,
    EXCEPTION,
    REFERENCE,
    check_case,
    check_noise,
    check_signatures,
    conclude,
    iter_cases,
    load_controls,
)
from incident_agents._diagnosis import engine
from incident_agents._diagnosis.failure import fit
from incident_commander._facts.snapshot.evidence import Evidence


@pytest.fixture(scope="module")
def controls() -> list[Evidence]:
    return load_controls()


def test_a_signature_logged_by_a_healthy_pod_is_no_cause(
    controls: list[Evidence], monkeypatch: pytest.MonkeyPatch
) -> None:
    examples = random.Random(0).sample(EXAMPLES, 150)
    assert list(check_signatures(controls, examples, random.Random(0))) == []
    monkeypatch.setattr(engine, "compare_findings", lambda _, findings: findings)
    assert any(check_signatures(controls, examples, random.Random(0))), "the property must depend on the symptom stage"


def test_neighbours_names_and_time_do_not_change_a_diagnosis(controls: list[Evidence]) -> None:
    cases = dict(iter_cases(DATA / "public-reports-4.tar.xz", lambda name: random.Random(name).random() < 0.2))
    assert cases
    for name, evidence in cases.items():
        assert list(check_case(evidence, controls, random.Random(f"0 {name}"))) == [], name


def test_a_paste_is_not_attributed_to_a_healthy_neighbour(controls: list[Evidence]) -> None:
    cases = dict(iter_cases(DATA / "public-reports-2.tar.xz", lambda name: name.startswith(("pc43-", "pd38-", "s12-"))))
    assert len(cases) == 3
    for name, evidence in cases.items():
        assert list(check_case(evidence, controls, random.Random(f"0 {name}"))) == [], name


def test_a_stalled_consumer_or_slow_rollout_needs_no_alert() -> None:
    cases = iter_cases(DATA / "recorded-outages-1.tar.xz", {"paper-stuck-worker", "paper-slow-store"}.__contains__)
    assert {conclude(evidence) for _, evidence in cases} == {
        "MessageQueueBacklog in Deployment/paper/reader",
        "CrashAfterRollout in StatefulSet/paper/shelf",
    }


def test_a_localised_problem_quotes_no_notice_from_a_neighbour_or_node():
    ((_, evidence),) = iter_cases(REFERENCE, lambda name: name == "hotrod-two-teams")
    top = engine.diagnose(evidence, None, evidence.captured_at).hypotheses[0]
    assert top.object.name == "customer"
    assert all(f"/{released} at " in top.summary for released in ("customer", "route"))
    assert "deprecated" not in top.summary
    assert "cgroup" not in str(top)


def test_a_consumers_new_error_explains_its_producer_even_among_idle_services():
    ((name, evidence),) = iter_cases(DATA / "recorded-outages-1.tar.xz", lambda name: name == "fleet-02")
    assert conclude(evidence) == "CacheMemoryExhausted in StatefulSet/fleet/redis"
    assert list(check_noise(evidence, name, ["idle services"])) == []


def test_a_steady_error_elsewhere_does_not_explain_an_undated_symptom():
    names = {"claims-08", "payroll-09", "prints-09"}  # a location, a symptom alone, and a cause in a short log
    cases = dict(iter_cases(DATA / "recorded-outages-3.tar.xz", names.__contains__))
    assert cases.keys() == names
    for name, evidence in cases.items():
        assert list(check_noise(evidence, f"0 {name}", ["frequent error"])) == [], name


def test_a_steady_error_may_make_a_silent_worker_unknown_but_is_no_cause(monkeypatch: pytest.MonkeyPatch):
    ((name, evidence),) = iter_cases(DATA / "recorded-outages-3.tar.xz", lambda name: name == "prints-05")
    assert dict(check_noise(evidence, f"0 {name}", ["frequent error"])).keys() == {EXCEPTION}
    monkeypatch.setattr(engine, "exclude_background", lambda case: case)
    monkeypatch.setattr(fit, "list_messages", lambda *_: [])
    assert dict(check_noise(evidence, f"0 {name}", ["frequent error"])).keys() == {"frequent error"}
