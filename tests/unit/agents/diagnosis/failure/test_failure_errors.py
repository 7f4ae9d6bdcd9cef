"""An error is quoted only if it belongs to the failure, and a finding is a cause only if there is one."""

import random
from copy import deepcopy
from dataclasses import replace

import pytest

from incident_agents._diagnosis import engine
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.failure.fit import assess_fit
from incident_agents._diagnosis.finding import build_workload_finding
from incident_commander._core.ports import Series
from incident_commander._core.tables.cause.facts import Fit
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Certainty, Citation, CitationKind
from tests.unit.agents.diagnosis.builders import NOW, event, log
from tests.unit.agents.diagnosis.shop import shop

SERVED, FAILED = (f'INFO "GET /orders HTTP/1.1" {status} 12' for status in (200, 500))
BUG = "ERROR basket has no currency"
LOGIN = 'ERROR password authentication failed for user "orders"'
NOISE = (
    "ERROR cannot rotate the audit file: open /var/audit/next: permission denied",
    "ERROR licence ping: dial tcp: lookup licence.vendor.example: no such host",
    "ERROR partner feed: x509: certificate signed by unknown authority",
    'ERROR column "legacy_id" does not exist',
    "WARN thumbnail cache: no space left on device",
)


def record(ages):
    """Return the evidence of a shop with metrics, whose orders pod logged each line at the given ages in seconds."""
    app = shop()
    rows = sorted((NOW.timestamp() - age, line) for line, group in ages.items() for age in group)
    times, lines = zip(*rows, strict=True)
    app.logs.append(replace(log(app.pods["orders"], *lines, container="orders"), times=times))
    return replace(app.evidence(), series={"up": [Series({}, ((NOW.timestamp(), 1.0),))]})


def conclude(ages):
    workup = engine.run_diagnosis(record(ages), None, NOW)
    top = workup.diagnosis.hypotheses[0]
    assert not any(line[-20:] in top.summary for line in NOISE)
    return workup.verdict, top.cause, top.explanation.error and top.explanation.error.value


SITUATIONS = {
    "healthy": ({SERVED: range(200)}, "Healthy", None),
    "usual error ratio": ({SERVED: range(200), FAILED: [20, 110, 190], BUG: [20, 110, 190]}, "Healthy", None),
    "failing from the start": ({FAILED: range(200), BUG: range(200)}, "Unknown", BUG),
    "failing later": ({SERVED: range(60, 200), FAILED: range(60), BUG: range(60)}, "Unknown", BUG),
    "failing silently": ({SERVED: range(60, 200), FAILED: range(60)}, "Unknown", FAILED),
    "logged once at the onset": ({SERVED: range(60, 200), FAILED: range(60), LOGIN: [59.05]}, "CauseFound", LOGIN),
    "one route": (
        {
            SERVED: [n / 5 for n in range(1000)],
            FAILED.replace("orders", "pay"): range(0, 200, 5),
            BUG: range(0, 200, 5),
        },
        "Unknown",
        BUG,
    ),
}


@pytest.mark.parametrize(("ages", "verdict", "quote"), SITUATIONS.values(), ids=SITUATIONS)
def test_chronic_errors_change_neither_verdict_nor_cause_nor_quote(ages, verdict, quote):
    clean = conclude(ages)
    assert (clean[0], clean[2]) == (verdict, quote)
    for rng in map(random.Random, range(4)):
        periods = {line: rng.choice((0.37, 2.3, 5.3, 45.3)) for line in rng.sample(NOISE, 3)}
        noise = {line: [199 - n * period for n in range(1, int(199 / period) + 1)] for line, period in periods.items()}
        assert conclude(ages | noise) == clean, periods


def test_an_error_that_names_another_item_each_time_is_not_rare():
    names = ("".join(random.Random(n).choices("ghijklmnop", k=6)) for n in range(100))
    errors = {f"ERROR basket {name} has no currency": [age] for age, name in enumerate(names)}
    assert "has no currency" in conclude({FAILED: range(100), **errors})[2]


def test_a_burst_in_the_middle_of_an_outage_is_not_its_error():
    burst = {NOISE[1]: [100 + n / 20 for n in range(60)]}
    assert conclude({SERVED: range(200, 900), FAILED: range(200), **burst})[2] == FAILED


def test_without_metrics_a_steady_error_of_a_serving_workload_is_no_cause():
    evidence = record({SERVED: range(120, 2500, 4), NOISE[0]: range(1, 2500, 10)})
    assert engine.run_diagnosis(replace(evidence, series={}), None, NOW).verdict != "CauseFound"


def diagnose_invented(monkeypatch, evidence, causes, rng):
    def invent(_, case):
        workload = next(workload for workload in case.workloads if workload.name == "orders")
        citations = [
            Citation(kind=CitationKind.METRIC, ref="usage", path="usage", value="100%"),
            Citation(kind=CitationKind.EVENT, ref=workload.ref, path="Failed", value="it failed"),
            citing.cite_object(workload.ready[0], "status.phase"),
            citing.cite_object(workload.object, "spec.replicas"),
            citing.cite_log(evidence.logs[-1], BUG),
        ]
        confidence = estimate(rng.choice(list(Basis)), True, True, timing=True)
        cited = {cause: rng.sample(citations, rng.randint(1, 3)) for cause in causes}
        return {
            "invented": [
                build_workload_finding(c, workload, confidence=confidence, summary="invented", evidence=cited[c])
                for c in causes
            ]
        }

    monkeypatch.setattr(engine, "run_analysers", invent)
    return engine.diagnose(evidence, None, NOW)


@pytest.mark.parametrize("seed", range(8))
def test_an_invented_finding_is_never_the_cause_of_a_healthy_workload(monkeypatch, seed):
    evidence = record({SERVED: range(200), BUG: range(0, 200, 3)})
    if seed % 2:
        evidence = replace(evidence, target=build_target_ref(shop().deployments["orders"]))
    diagnosis = diagnose_invented(
        monkeypatch, evidence, [c for c in Cause if c is not Cause.UNKNOWN], random.Random(seed)
    )
    assert diagnosis.healthy
    assert {h.explanation.certainty for h in diagnosis.hypotheses[1:]} == {Certainty.REMARK}


@pytest.mark.parametrize(("cause", "is_cause"), [(Cause.IMAGE_NOT_FOUND, False), (Cause.APPLICATION_ERROR, True)])
def test_a_cause_must_be_able_to_produce_the_failure(monkeypatch, cause, is_cause):
    evidence = record({FAILED: range(200), BUG: range(200)})
    diagnosis = diagnose_invented(monkeypatch, evidence, [cause], random.Random(0))
    assert (diagnosis.hypotheses[0].cause is cause) is is_cause


@pytest.mark.parametrize(("is_shared", "fit"), [(True, Fit.BACKGROUND), (False, Fit.UNKNOWN)])
def test_a_warning_that_a_ready_pod_also_gets_does_not_explain_its_failing_peer(is_shared, fit):
    app = shop()
    peer = app.pods["peer"] = deepcopy(app.pods["orders"])
    peer["metadata"] |= {"name": f"{peer['metadata']['name'][:-1]}z", "uid": "peer"}
    peer["status"]["conditions"][1]["lastTransitionTime"] = "2020-01-01T00:00:00Z"
    app.restarts("orders")
    warnings = [event(pod, "DNSConfigForming", "Nameserver limits were exceeded") for pod in (app.pods["orders"], peer)]
    app.more += warnings[: 1 + is_shared]
    assert assess_fit(engine.build_case(app.evidence(), None, NOW), citing.cite_event(warnings[0])) is fit
