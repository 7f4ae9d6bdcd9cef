"""Localisation in seeded, noisy applications whose pods are all ready."""

import random
from dataclasses import replace

import pytest

from bench.properties import check_noise
from incident_agents._diagnosis.engine import build_case, diagnose
from incident_agents._diagnosis.localise.ranking import localise
from incident_commander._core.ports import Series, Span
from incident_commander._facts.promql.trace_queries import SERVICE_GRAPH_GAP
from incident_commander._facts.snapshot.evidence import Log
from incident_commander._fixes.planning.planner import match_runbooks
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, NS, deployment, evidence, incident, pod, replica_set
from tests.unit.fixes.planning import case as planning

END = NOW.timestamp()
ONSET = END - 180
ALERT = incident("ServiceDegraded", since=120)


def build_application(size, **telemetry):
    objects = []
    for n in range(size):
        workload = deployment(f"s{n}", replicas=1)
        revision = replica_set(workload, "5d8f7c9b6", replicas=1, ready=1)
        objects += [workload, revision, pod(revision, "x2x4z")]
    return replace(evidence(None, *objects), **telemetry)


def build_traced(seed, fault="", victim=-1, size=15):
    """Simulate a binary call tree with heavy-tailed latency and background errors."""
    rng, spans = random.Random(seed), []

    def serve(trace, n, start, active):
        own = active if n == victim else ""
        at = start + rng.lognormvariate(-5, 0.8) + 0.5 * (rng.random() < 0.01) + 0.4 * (own == "self time")
        failed = own == "failed spans" or rng.random() < 0.002
        for callee in range(2 * n + 1, 0 if own == "missing child calls" else min(size, 2 * n + 3)):
            delay = 0.2 if active == "client-to-server gap" and victim in (n, callee) else 0.001
            served = serve(trace, callee, at + delay, active)
            took = served.end - at
            spans.append(Span(trace, f"c{callee}", str(n), f"s{n}", "GET", "client", at, took, served.failed, NS))
            at, failed = served.end, failed or served.failed
        spans.append(Span(trace, str(n), f"c{n}", f"s{n}", "GET /", "server", start, at - start, failed, NS))
        return spans[-1]

    for start in range(int(END) - 600, int(END), 15):
        serve(str(start), 0, start, fault if start >= ONSET else "")
    return build_application(size, spans=spans)


def build_series(before, after, **labels):
    values = [before] * 15 + after
    return [Series({"namespace": NS, **labels}, [(END - 60 * n, v) for n, v in enumerate(values[::-1])][::-1])]


def list_origins(application):
    return [s.workload.name for s in localise(build_case(application, ALERT, NOW)) if s.confidence >= 50]


@pytest.mark.parametrize("victim", [0, 2, 5])
@pytest.mark.parametrize("fault", ["self time", "client-to-server gap", "failed spans", "missing child calls"])
def test_spans_name_the_workload_and_what_changed(fault, victim):
    top = diagnose(build_traced(victim, fault, victim), ALERT, NOW).hypotheses[0]
    assert (top.cause, top.object.name) == (Cause.UNKNOWN, f"s{victim}")
    assert top.confidence >= 50
    assert top.evidence[0].value.startswith(fault)


@pytest.mark.parametrize("seed", range(4))
def test_noise_in_a_large_application_establishes_no_origin(seed):
    assert list_origins(build_traced(seed, size=60)) == []


@pytest.mark.parametrize(
    ("name", "before", "after", "expected"),
    [
        ("request_error_ratio", 0, [0.2] * 3, ["s1"]),
        ("request_error_ratio", 0, [0.001] * 3, []),
        ("request_latency_milliseconds", 20, [200] * 3, ["s1"]),
        ("request_latency_milliseconds", 20, [20, 900, 20], []),
        ("request_latency_milliseconds", 20, [900] * 6 + [20] * 3, []),
        ("request_latency_milliseconds", 0.1, [1] * 3, []),
        (SERVICE_GRAPH_GAP, 1, [200] * 3, ["s1"]),
    ],
)
def test_three_samples_suffice_for_a_large_ongoing_change(name, before, after, expected):
    series = build_series(before, after, service="s1", client="s0", server="s1")
    assert list_origins(build_application(2, series={name: series})) == expected


def build_log(name, line, start, end):
    times = tuple(range(int(start), int(end), 3))
    return Log(NS, name, "web", False, tuple(f"{line} {at}" for at in times), times=times)


@pytest.mark.parametrize(("earlier", "expected"), [("INFO sold", ["s1"]), ("ERROR no price for", []), (None, [])])
def test_an_error_is_new_only_if_the_baseline_lacks_it(earlier, expected):
    tail = build_log("s1-5d8f7c9b6-x2x4z", "ERROR no price for", ONSET, END)
    of_deleted_pod = [build_log("s1-7b744f4764-cflrz", earlier, END - 1200, END - 1000)] if earlier else []
    assert list_origins(build_application(2, logs=[tail], baseline_logs=of_deleted_pod)) == expected


def test_a_location_matches_no_runbook_that_writes():
    top = diagnose(build_traced(1, "self time", 5), ALERT, NOW).hypotheses[0]
    match = {"causes": ["Unknown"], "minConfidence": 0}
    restart = planning.runbook("restart", {"action": "RestartRollout"}, match=match)
    escalate = planning.runbook("page", {"action": "Escalate", "parameters": {"message": "look"}}, match=match)
    assert match_runbooks(ALERT, [top], [restart, escalate], ()) == [(top, escalate)]


def test_degraded_traces_are_a_symptom_without_an_alert():
    assert diagnose(build_traced(1, "self time", 5), None, NOW).hypotheses[0].object.name == "s5"
    assert diagnose(build_traced(1), None, NOW).healthy


def test_a_callee_without_pods_explains_the_errors_of_its_caller():
    series = {
        "request_error_ratio": build_series(0, [1] * 3, service="s0"),
        SERVICE_GRAPH_GAP: build_series(1, [], client="s0", server="s1"),
    }
    app = build_application(2, series=series)
    assert list_origins(app) == ["s0"]
    assert list_origins(replace(app, objects={**app.objects, "pods": app.objects["pods"][:1]})) == []


@pytest.mark.parametrize(("rates", "expected"), [((50, 0.05), "s1"), ((0.05, 50), "s2")])
def test_the_slowdown_that_more_requests_wait_for_ranks_first(rates, expected):
    series = {"request_rate": [], "request_latency_milliseconds": []}
    for name, rate, after in zip(("s1", "s2"), rates, (300, 900), strict=True):
        series["request_rate"] += build_series(rate, [rate] * 3, service=name)
        series["request_latency_milliseconds"] += build_series(20, [after] * 3, service=name)
    found = diagnose(build_application(3, series=series), ALERT, NOW)
    assert {hypothesis.object.name for hypothesis in found.hypotheses} == {expected}


def test_latency_that_no_span_gap_confirms_is_not_network_latency():
    series = {"request_latency_milliseconds": build_series(20, [900] * 3, service="s1")}
    for application, expected in ((build_application(3), True), (build_traced(1, size=3), False)):
        top = diagnose(replace(application, series=series), ALERT, NOW).hypotheses[0]
        assert (top.cause is Cause.NETWORK_LATENCY) is expected


@pytest.mark.parametrize("fault", ["", "self time", "missing child calls"])
def test_noise_in_other_workloads_changes_no_diagnosis(fault):
    series = {"request_rate": build_series(5, [5] * 3, service="s0")}
    labels = {"alertname": "ServiceDegraded", "namespace": NS, "deployment": "s0"}
    alerts = [ALERT.spec.alerts[0].model_copy(update={"labels": labels})]
    application = replace(build_traced(1, fault, 2, size=7), series=series, alerts=alerts)
    assert list(check_noise(application, fault)) == []


def test_a_slowdown_after_a_rollout_is_not_inferred_to_be_network_latency(monkeypatch):
    series = {"request_latency_milliseconds": build_series(20, [900] * 3, service="s1")}
    monkeypatch.setattr("incident_agents._diagnosis.workload.Workload.has_untried_rollout", True)
    top = diagnose(build_application(3, series=series), ALERT, NOW).hypotheses[0]
    assert (top.cause, top.object.name) == (Cause.UNKNOWN, "s1")
