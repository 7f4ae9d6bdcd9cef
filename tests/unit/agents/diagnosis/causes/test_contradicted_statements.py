"""A cause states nothing that the same evidence contradicts."""

from dataclasses import replace

import pytest

from incident_agents._diagnosis.causes.quotes import settle_quote
from incident_agents._diagnosis.causes.unknown import build_unknown
from incident_agents._diagnosis.engine import build_case, diagnose
from incident_agents._diagnosis.failure.fit import predates_failure
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._facts.changes.differences import Difference
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.attribution.test_attribution import Shop
from tests.unit.agents.diagnosis.builders import NOW, incident, log
from tests.unit.agents.diagnosis.failure.test_failure_errors import FAILED, SERVED, conclude
from tests.unit.agents.diagnosis.measured_shop import larger, measured
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.facts.changes.test_change_sets import build, write


@pytest.mark.parametrize(("age", "is_cause"), [(3590, False), (20, True)])
def test_a_connection_error_from_startup_does_not_confirm_a_wrong_port(age, is_cause):
    app = shop()
    app.services["orders"]["spec"]["ports"][0]["targetPort"] = 8081
    refused = log(app.pods["web"], "ERROR dial tcp orders:8080: connect: connection refused")
    app.logs.append(replace(refused, times=(NOW.timestamp() - age,)))
    evidence = replace(app.evidence(), target=build_target_ref(app.deployments["web"]))
    hypotheses = diagnose(evidence, incident("HighErrorRate"), NOW).hypotheses
    assert (
        any(h.cause is Cause.SERVICE_WRONG_PORT and h.confidence >= CONFIDENCE_THRESHOLD for h in hypotheses)
        is is_cause
    )


def test_the_reason_for_an_aborted_transaction_is_quoted():
    reason = "ERROR session store: redis refused the write"
    abort = "ERROR EXECABORT Transaction discarded because of previous errors."
    ages = {SERVED: range(60, 200), FAILED: range(60), reason: range(60), abort: range(60)}
    assert conclude(ages)[2] == reason


def test_a_surge_without_usual_traffic_is_stated_as_a_rate():
    diagnosis = measured(
        larger(),
        service_cpu={"web": (0.05, 0.4)},
        service_rps={"web": (0, 45)},
        service_p95_latency={"web": (30, 120)},
    )
    surge = next(h for h in diagnosis.hypotheses if h.cause is Cause.TRAFFIC_SURGE)
    assert "requests per second, after almost none before" in surge.summary


def test_a_target_with_a_finding_does_not_look_healthy():
    remark = Finding(Cause.CRON_JOB_FAILING, None, 45, "CronJob report has 6 concurrent runs", ())
    _, brief, _ = build_unknown(build_case(shop().evidence(), None, NOW), Verdict.HEALTHY, "2 of 2 ready", [remark])
    assert brief.cause == "no failure is measured (2 of 2 ready), but CronJob report has 6 concurrent runs"


async def test_requests_to_a_workload_without_ready_pods_fail_and_are_not_slow():
    app = Shop()
    app.web.roll_out(tag="slow")
    evidence = await app.gather()
    for pod in evidence.list_objects(kinds.POD):
        for state in pod["status"]["conditions"] if pod["metadata"]["name"].startswith("web") else ():
            state["status"] = "False" if state["type"] == "Ready" else state["status"]
    symptoms = [h.brief.symptom for h in diagnose(evidence, None, evidence.captured_at).hypotheses if h.brief]
    assert next(filter(None, symptoms)).startswith("requests to Deployment/shop/web fail: latency rose")


def test_a_probe_that_fails_now_has_no_availability_left():
    points = [(15 * n, value) for n, value in enumerate([1] * 20 + [0.75, 0.5, 0.25, 0])]
    assert "from 100% to 0%" in Symptom("a", "up", "up", Quantity.AVAILABILITY, -1, 0.9, 15, 60, points).describe()


def test_a_long_change_loses_whole_edits():
    edits = tuple(write(build(f"memcached-reserve-{n}"), n, "kubectl") for n in range(12))
    assert Change(edits).description.endswith("-6 was edited and 5 more edits were made")


def test_a_long_object_loses_whole_fields():
    container = {
        "name": "wait",
        "image": "busybox:1.36",
        "command": ["sh", "-c", "until nslookup db; do sleep 2; done"],
    }
    text = str(Difference("spec.template.spec.initContainers", "initContainers", None, [container]))
    assert text == "initContainers: name: wait, image: busybox:1.36 and 1 more (new)"


@pytest.mark.parametrize(("age", "is_quoted"), [(300, False), (-30, True)])
async def test_a_rare_error_from_before_the_outage_is_not_quoted(age, is_quoted):
    app = Shop()
    app.wait(300)
    began = app.world.clock.now().timestamp()
    app.degrade("web")
    evidence = await app.gather()
    pod = next(pod for pod in evidence.list_objects(kinds.POD) if pod["metadata"]["name"].startswith("web"))
    line = "ERROR webhook 400 not delivered: x509: certificate has expired or is not yet valid"
    logs = [replace(log(pod, line, container=pod["spec"]["containers"][0]["name"]), times=(began - age,))]
    evidence = replace(evidence, logs=logs)
    case = build_case(evidence, None, evidence.captured_at)
    change = Finding(Cause.HARMFUL_CHANGE, evidence.target, 70, "web was edited", (citing.cite_log(logs[0], line),))
    assert predates_failure(case, change.evidence[0]) is not is_quoted
    assert is_quoted or settle_quote(case, change)[1] is None
