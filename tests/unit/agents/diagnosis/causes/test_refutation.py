"""Every hypothesis faces the same checks, and all advice passes one safety filter."""

import pytest

from incident_agents._diagnosis.advice import filter_advice
from incident_agents._diagnosis.causes.scores import limit_unconfirmed
from incident_agents._diagnosis.engine import build_hypothesis
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH, Finding
from incident_agents._diagnosis.ranking import TIE_MARGIN
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.report.document import DiagnosisReport
from incident_agents._diagnosis.report.next_step import NextStep, next_step
from incident_agents._diagnosis.symptoms.known_errors import ALL
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Diagnosis
from tests.unit.agents.diagnosis.analysers.performance.test_autoscaling import autoscaler
from tests.unit.agents.diagnosis.builders import container, log, meta, running
from tests.unit.agents.diagnosis.fleet import GATEWAY, at, cannot_be_set_up, fleet, routed_by, speaks
from tests.unit.agents.diagnosis.measured_shop import larger, measured
from tests.unit.agents.diagnosis.pasted.test_pasted_advice import reported
from tests.unit.agents.diagnosis.shop import shop

TICKET = "fleet-ticket"
POD = "kiln-7d9f8c6b54-w4x2p"


def list_failed_checks(result: Diagnosis | DiagnosisReport, cause: Cause) -> list[str]:
    hypotheses = result.hypotheses if isinstance(result, Diagnosis) else result.suspicions
    hypothesis = next(h for h in hypotheses if h.cause == cause)
    assert hypothesis.confidence < 45
    return [check.name for check in hypothesis.checks or () if not check.passed]


def format_event(reason: str, message: str, age: str = "30s (x6 over 4m)", source: str = "kubelet") -> str:
    return f"Warning   {reason}   {age}   {source}   {message}\n"


def format_pod(*lines: str, status: str = "0/1   CrashLoopBackOff   6 (9s ago)") -> str:
    table = f"$ kubectl get pods\nNAME   READY   STATUS   RESTARTS   AGE\n{POD}   {status}   9m\n"
    return "\n".join((f"{table}$ kubectl logs {POD}", *lines, ""))


def test_an_object_that_exists_now_is_not_missing() -> None:
    app = fleet()
    cannot_be_set_up(app, TICKET, 'configmap "glazes" not found')
    assert app.diagnose().hypotheses[0].cause is Cause.CONFIG_MISSING
    app.more.append({"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("glazes")})
    assert list_failed_checks(app.diagnose(), Cause.CONFIG_MISSING) == ["StillTrue"]


def test_only_a_later_success_refutes_a_failed_operation() -> None:
    events = """LAST SEEN   TYPE      REASON             OBJECT     MESSAGE
3m          Warning   FailedCreate       job/fire   Error creating: serviceaccount "potter" not found
{}m          Normal    SuccessfulCreate   job/fire   Created pod: fire-w4x2p
"""
    assert reported(events.format(5)).hypotheses[0].cause == Cause.SERVICE_ACCOUNT_MISSING
    assert list_failed_checks(reported(events.format(1)), Cause.SERVICE_ACCOUNT_MISSING) == ["StillTrue"]


def test_a_brief_failure_followed_by_silence_has_ended() -> None:
    message = "Readiness probe failed: dial tcp 10.1.0.4:81: connect: connection refused"
    assert reported(format_event("Unhealthy", message)).hypotheses
    report = reported(format_event("Unhealthy", message, "41m (x3 over 42m)"))
    assert list_failed_checks(report, Cause.APP_NOT_ANSWERING) == ["StillTrue"]


def test_a_setting_without_a_matching_symptom_is_a_remark() -> None:
    app = shop()
    app.pods["db"]["spec"]["dnsPolicy"] = "Default"
    app.restarts("db")
    assert list_failed_checks(app.diagnose(), Cause.DNS_RESOLUTION_FAILURE) == ["ExplainsSymptom"]


def test_the_route_that_failing_requests_use_outranks_a_dead_route() -> None:
    app = fleet()
    routes = {"wallet": "purse", "ticket": "notify", "seat": "seat", "notify": "notify"}
    routed_by(
        app, "\n".join(f"location /{path} {{ proxy_pass http://fleet-{to}:8080; }}" for path, to in routes.items())
    )
    assert app.diagnose().hypotheses[0].confidence < 80
    speaks(app, GATEWAY, at("GET /ticket/7 returned 404"))
    top = app.diagnose().hypotheses[0]
    assert (top.facts["expected"], top.confidence) == (TICKET, 84)


@pytest.mark.parametrize("spec", [{}, {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["192.0.2.1"]}}])
def test_a_broken_resolver_outranks_the_signature_in_its_sidecar_log(spec: dict[str, object]) -> None:
    app = shop()
    pod = app.pods["orders"]
    pod["spec"] |= spec | {"containers": [*pod["spec"]["containers"], container("istio-proxy", ports=[])]}
    pod["status"]["containerStatuses"].append(running("istio-proxy", ready=False))
    lookup = "error dial tcp: lookup istiod.istio-system.svc on 192.0.2.1:53: read udp 10.244.1.7:4021->192.0.2.1:53"
    lines = [f"{lookup}: i/o timeout", "warn Envoy proxy is NOT ready: config not received from XDS server"] * 9
    app.logs += [log(pod, *lines, container="istio-proxy"), log(app.pods["web"], "INFO ready")]
    diagnosis = app.diagnose()
    top = diagnosis.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.DNS_RESOLUTION_FAILURE, "Deployment/shop/orders")
    assert "istiod" not in top.facts["remedy"]
    assert list_failed_checks(diagnosis, Cause.APPLICATION_ERROR) == ["DiffersFromBaseline"]


def test_delay_in_one_service_is_not_a_surge_in_another() -> None:
    diagnosis = measured(
        larger(),
        service_rps={"web": (4, 12), "orders": (9, 9), "search": (5, 5), "cart": (2, 2)},
        service_p95_latency={"web": (30, 900), "orders": (9, 9), "search": (4, 850), "cart": (3, 3)},
    )
    top = diagnosis.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NETWORK_LATENCY, "Deployment/shop/search")
    assert list_failed_checks(diagnosis, Cause.TRAFFIC_SURGE) == ["DiffersFromBaseline"]


def test_an_autoscaler_at_its_maximum_outranks_the_demand() -> None:
    app = larger()
    app.more.append(autoscaler())
    diagnosis = measured(
        app, service_rps={"web": (20, 60)}, service_cpu={"web": (0.1, 0.5)}, service_p95_latency={"web": (30, 200)}
    )
    assert [h.cause for h in diagnosis.hypotheses if h.confidence >= 50] == [Cause.HPA_AT_MAXIMUM]


def test_the_inspected_workload_ranks_above_an_old_failure() -> None:
    bystander = "AGE\nrelic-5b7c9d8f66-q2bbx   0/1   CrashLoopBackOff   800 (1m ago)   12d\n"
    report = reported(format_pod("starting", status="0/1   Running   0").replace("AGE\n", bystander))
    assert "kiln" in report.headline
    assert list_failed_checks(report, Cause.CRASH_LOOP) == ["ExplainsSymptom"]


def test_capping_an_unconfirmed_finding_does_not_create_a_tie() -> None:
    first, second = limit_unconfirmed([Finding(Cause.CRASH_LOOP, None, score, "", ()) for score in (92, 78)])
    assert second.confidence + TIE_MARGIN < first.confidence < 80


TAINT = "0/2 nodes are available: 2 node(s) had untolerated taint {%s: }."


@pytest.mark.parametrize(
    ("paste", "expected", "harmful"),
    [
        (TAINT % "node.kubernetes.io/not-ready", "kubelet", "olerat"),
        (TAINT % "node.kubernetes.io/disk-pressure", "disk space", "olerat"),
        (TAINT % "dedicated", "toleration", "kubelet"),
        (format_pod("open /srv/kiln/wal: permission denied"), "fsGroup", "emptyDir"),
        (format_pod("open /tmp/kiln: permission denied"), "emptyDir", "Back up"),
        (format_pod("ERROR checkout failed: voucher expired"), "Investigate", "Renew"),
        (format_pod("ERROR stat /a/b: no such file or directory; make sure the agent runs"), "agent runs", "Mount"),
        (format_pod("ERROR dial tcp: lookup clay: i/o timeout"), "CoreDNS", "Correct the hostname"),
        ('ERROR secret "glazes" not found', "Create secret", "Mount"),
        ("0/3 nodes are available: 3 Too many pods.", "maxPods", "lower the request"),
    ],
)
def test_advice_fits_the_evidence(paste: str, expected: str, harmful: str) -> None:
    advice = reported(paste).do
    assert expected in advice
    assert harmful not in advice


def test_advice_to_delete_data_requires_a_backup() -> None:
    remedies = [
        error.remedy for error in ALL if "empty its volume" in error.remedy.lower() or "its PVC " in error.remedy
    ]
    assert remedies
    for remedy in remedies:
        safe = filter_advice(Finding(Cause.CRASH_LOOP, None, 80, "", (), {"remedy": remedy})).facts["remedy"]
        assert "Back up" in safe[:MAX_FACT_LENGTH]


@pytest.mark.parametrize(
    ("paste", "expected"),
    [
        ("ERROR the kiln refuses to fire: quota exceeded for shelf 3", "exceeded"),
        ("Last State: Terminated\nReason: OOMKilled\nExit Code: 137", "Memory"),
        (format_event("ProvisioningFailed", "no shelf is free", source="csi.example.org_a"), "VolumeClaimPending"),
        (format_pod(*["INFO request took 6200ms"] * 3, status="1/1   Running   0"), "slow calls"),
        (
            "$ kubectl describe node a\nName: a\nRoles: <none>\nAllocatable:\n  pods: 8\n"
            "Non-terminated Pods: (8 in total)",
            "8 of 8",
        ),
        (format_pod("ERROR out of clay").replace(f"logs {POD}", "logs ${NAME}"), "out of clay"),
    ],
)
def test_a_stated_failure_is_reported(paste: str, expected: str) -> None:
    report = reported(paste)
    assert expected in " ".join((report.headline, *(h.summary for h in report.hypotheses[:1])))
    assert "no clear problem" not in report.headline


def test_typed_advice_survives_concatenation() -> None:
    remedy = "It is stale. " + Remedy("Edit it", command="helm upgrade kiln", target="Secret/kiln") + ""
    finding = Finding(Cause.CRASH_LOOP, None, 80, "it fails", (), {"remedy": remedy})
    assert remedy.target == "Secret/kiln"
    assert next_step(build_hypothesis(finding), finding) == NextStep("It is stale. Edit it", "helm upgrade kiln")


def test_a_log_without_a_command_belongs_to_the_failing_pod_not_a_completed_one() -> None:
    paste = format_pod("ERROR out of clay").replace(f"$ kubectl logs {POD}", "sweep-q2bbx   0/1   Completed   0   1h\n")
    assert ["out of clay" in h.summary for h in reported(paste).hypotheses] == [True]
