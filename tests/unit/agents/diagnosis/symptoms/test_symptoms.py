"""A cause needs a failure that exists now."""

from dataclasses import replace
from urllib.parse import quote

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.symptoms.alert_values import describe_contributors, describe_trend
from incident_commander._core.ports import Series
from incident_commander._facts.logs.errors import parse_http_status
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Diagnosis
from tests.unit.agents.diagnosis.builders import NOW, ago, ended, event, incident, log, running, series
from tests.unit.agents.diagnosis.pasted.test_pasted_advice import reported
from tests.unit.agents.diagnosis.shop import Shop, shop, tier

LOOKUP = "ERROR dial tcp: lookup db on 10.96.0.10:53: no such host"
SERVED = 'INFO "GET /orders HTTP/1.1" 200 12'
FAILED_WRITE = 'INFO "POST /orders HTTP/1.1" 500 12'
WARNING = 'WARN flush failed error="dial tcp: lookup db on 10.96.0.10:53: no such host"'


def examine(app: Shop) -> Diagnosis:
    return diagnose(app.evidence(), None, NOW)


@pytest.mark.parametrize(
    ("lines", "silence", "is_cause"),
    [
        ([LOOKUP] * 30, 0, True),
        ([SERVED, LOOKUP, SERVED.replace("200", "500")] * 30, 0, True),
        (["INFO retry succeeded", LOOKUP] * 30, 0, False),
        ([SERVED] * 5 + [LOOKUP] * 6, 0, False),
        ([LOOKUP] * 30 + [SERVED], 0, False),
        ([LOOKUP] * 30, 900, False),
        ([LOOKUP.replace("ERROR", "DEBUG")] * 30, 0, False),
        ([f"{LOOKUP} in POST /orders", FAILED_WRITE] * 30 + [SERVED] * 2, 0, True),
        ([f"{LOOKUP} in POST /orders", FAILED_WRITE] * 30 + [SERVED.replace("GET", "POST")] * 2, 0, False),
        ([WARNING] * 70, 0, True),
        ([WARNING] * 30, 0, False),
        (["INFO wrote a batch", WARNING] * 70, 0, False),
    ],
    ids=[
        "persistent",
        "intermittent",
        "retried",
        "few",
        "later success",
        "old",
        "debug",
        "only reads work",
        "writes work again",
        "only warnings",
        "brief warnings",
        "warnings beside work",
    ],
)
def test_a_ready_pods_error_needs_an_age_a_level_and_no_later_success(
    lines: list[str], silence: int, is_cause: bool
) -> None:
    app = shop()
    timed = (f"{ago(seconds=silence + 3 * (len(lines) - n))} {line}" for n, line in enumerate(lines))
    app.logs.append(log(app.pods["orders"], *timed, container="orders"))
    diagnosis = examine(app)
    assert (diagnosis.hypotheses[0].cause is Cause.DNS_RESOLUTION_FAILURE) is is_cause
    assert bool(diagnosis.healthy) is not is_cause


@pytest.mark.parametrize(
    ("line", "status"),
    [
        ("POST /parcels?grams=248 => 500 Internal Server Error", "500"),
        ('"GET /items?limit=500 HTTP/1.1" 200 12', "200"),
        ("POST /parcels SSLError peeraddr=10.96.0.7:443 state=error", ""),
        ('{"request":"GET /items","status":503}', "503"),
        ('{"method":"GET","uri":"/","size":107,"status":503}', "503"),
        ("method=GET path=/ bytes=512 upstream_status=502 status_code=200", "200"),
        ('"GET /orders?status=404 HTTP/1.1" 200 12', "200"),
        ('web app/app 0/0/0/569/569 200 1403 - - ---- 2/1/0/0/0 0/0 "GET / HTTP/1.1"', "200"),
        ('web app/app 0/0/0/202/+202 500 +268 - - SD-- 5/4/3/3/0 0/0 "GET / HTTP/1.1"', "500"),
    ],
)
def test_a_query_parameter_or_port_is_no_http_status(line: str, status: str) -> None:
    assert parse_http_status(line) == status


@pytest.mark.parametrize(
    ("image", "states", "is_healthy"),
    [("rabbitmq:3", ["set"], False), ("rabbitmq:3", ["set", "cleared"], True), ("mail:1", ["set"], True)],
)
def test_a_servers_alarm_is_a_symptom_until_it_is_cleared(image: str, states: list[str], is_healthy: bool) -> None:
    app, port = shop(), 5672 if "rabbit" in image else 25
    app.add("mail", tier("mail", image, port), port)
    lines = (f"{ago(seconds=90)} [warning] memory resource limit alarm {state} on node a" for state in states)
    app.logs.append(log(app.pods["mail"], *lines, container="mail"))
    assert bool(examine(app).healthy) is is_healthy


def test_startup_errors_at_the_end_of_a_quiet_klog_are_history() -> None:
    app = shop()
    error = 'pods is forbidden: User "system:serviceaccount:shop:default" cannot list resource "pods" in API group ""'
    lines = (f"E0303 11:00:{second:02}.000000       1 reflector.go:138] {error}" for second in range(25))
    app.logs.append(log(app.pods["web"], *lines))
    assert examine(app).healthy


@pytest.mark.parametrize("age", [200, 1500])
def test_a_reboot_is_one_past_event(age: int) -> None:
    app = shop()
    app.add("mail", tier("mail", "mail:1", 25), 25)
    lost = ended(255, "Unknown", lived=9000, since=age + 60)
    for name, last in {"web": lost, "db": lost, "mail": ended(1, "Error", since=age + 10)}.items():
        app.pods[name]["status"]["containerStatuses"] = [running(name, restarts=9, age=age, lastState=last)]
        app.more.append(event(app.pods[name], "BackOff", "Back-off restarting failed container", age=age + 5))
    diagnosis = examine(app)
    assert diagnosis.healthy
    assert diagnosis.hypotheses[0].summary.count("node node-a restarted") == 1
    app.restarts("mail", lastState=ended(1, "Error"))
    assert {str(h.object) for h in examine(app).hypotheses if h.confidence >= 50} == {"Deployment/shop/mail"}


@pytest.mark.parametrize(
    ("code", "reason", "is_crash"),
    [(255, "Unknown", False), (137, "ContainerStatusUnknown", False), (255, "Error", True)],
)
def test_a_container_that_its_node_lost_has_not_crashed(code: int, reason: str, is_crash: bool) -> None:
    app, last = shop(), ended(code, reason, lived=500, since=200)
    status = running(restarts=3, age=190, lastState=last) | {"ready": False}
    app.pods["web"]["status"]["containerStatuses"] = [status]
    assert any(h.analyser == "crashes" for h in examine(app).hypotheses) is is_crash


@pytest.mark.parametrize(("lived", "is_healthy"), [(30 * 86400, True), (900, False)])
def test_a_high_restart_count_is_a_symptom_only_after_a_short_run(lived: int, is_healthy: bool) -> None:
    app, last = shop(), ended(1, "Error", lived=lived, since=1210)
    app.pods["web"]["status"]["containerStatuses"] = [running(restarts=14, age=1200, lastState=last)]
    assert bool(examine(app).healthy) is is_healthy


@pytest.mark.parametrize(
    ("last_node", "interval", "is_node"), [("node-b", 20, True), ("node-a", 20, False), ("node-b", 900, False)]
)
def test_failures_on_one_node_at_one_time_are_one_event(last_node: str, interval: int, is_node: bool) -> None:
    app = shop()
    for n, (name, node) in enumerate({"mail": "node-b", "maps": "node-b", "news": last_node}.items()):
        app.add(name, tier(name, f"{name}:1", 80), 80, on=node)
        app.restarts(name, lastState=ended(1, "Error"))
        app.pods[name]["status"]["conditions"][1]["lastTransitionTime"] = ago(seconds=300 + n * interval)
    assert (str(examine(app).hypotheses[0].object) == "Node/node-b") is is_node


@pytest.mark.parametrize("verb", ["get pod", "describe pod", "logs", "delete pod"])
def test_a_pod_that_is_not_found_any_more_has_no_cause(verb: str) -> None:
    table = "$ kubectl get pods\nNAME   READY   STATUS   RESTARTS   AGE\nkiln   0/1   CrashLoopBackOff   6   9m\n"
    paste = table + f'$ kubectl {verb} {{0}}\nError from server (NotFound): pods "{{0}}" not found\n'
    assert reported(paste.format("klin")).hypotheses
    report = reported(paste.format("kiln"))
    assert not report.hypotheses
    assert "NotFound" in report.headline


def build_pool(**clients: float) -> list[Series]:
    return [series("slots_used", [n] * 4, client=name, pool="main").series[0] for name, n in clients.items()]


def test_a_firing_alert_shows_its_series_and_largest_contributor() -> None:
    url = f"http://prometheus/graph?g0.expr={quote('sum(slots_used) > 14')}"
    alert = incident("PoolFull").spec.alerts[0].model_copy(update={"generator_url": url})
    evidence = replace(shop().evidence(series={"slots_used": build_pool(web=2, export=12, mail=1)}), alerts=[alert])
    summary = diagnose(evidence, None, NOW).hypotheses[0].summary
    assert 'client="export" has 12 of 15' in summary
    assert "too few samples for a forecast (4 of 15)" in summary


@pytest.mark.parametrize("clients", [{}, {"a": 5}, {"a": 5, "b": 4}, {"a": 0, "b": 0}, {"a": float("nan"), "b": 1}])
def test_no_contributor_is_named_without_a_clear_leader(clients: dict[str, float]) -> None:
    assert describe_contributors("slots_used", build_pool(**clients)) == ""


@pytest.mark.parametrize(("slope", "trend"), [(1, "rising by 60 per hour"), (-1, "falling by 60"), (0, "no steady")])
def test_the_trend_is_described(slope: int, trend: str) -> None:
    assert trend in describe_trend(series("heap", [100 + slope * n for n in range(30)], step=60).series[0])


@pytest.mark.parametrize(("latency", "is_healthy"), [(20, True), (900, False)])
def test_an_alert_is_a_symptom_only_if_its_metric_moved(latency: int, is_healthy: bool) -> None:
    app, labels = shop(), {"alertname": "HighLatency", "namespace": "shop", "service": "orders"}
    app.logs.append(log(app.pods["orders"], *[LOOKUP] * 4, container="orders"))
    measured = series("latency", [20] * 40 + [latency] * 8, step=60, service="orders").series
    alert = incident().spec.alerts[0].model_copy(update={"labels": labels})
    diagnosis = diagnose(replace(app.evidence(series={"service_p95_latency": measured}), alerts=[alert]), None, NOW)
    assert bool(diagnosis.healthy) is is_healthy
    assert not diagnosis.explained, "the alert must still reach on-call"


POD_LIST = "$ kubectl get pods\nNAME     READY   STATUS    RESTARTS   AGE\n{}   {}     Running   {}          40m\n"
EVENT_LIST = (
    "$ kubectl get events\nLAST SEEN   TYPE      REASON                    OBJECT                         MESSAGE\n"
)
EVENT_ROW = "{:12}{:10}{:26}{:31}{}\n"


@pytest.mark.parametrize(("age", "is_healthy"), [("12m", True), ("35m", False)])
def test_a_later_rescale_resolves_a_pasted_autoscaler_warning(age: str, is_healthy: bool) -> None:
    hpa, error = (
        "horizontalpodautoscaler/kiln",
        "failed to get cpu utilization: did not receive metrics for targeted pods",
    )
    events = EVENT_ROW.format("30m", "Warning", "FailedGetResourceMetric", hpa, error)
    events += EVENT_ROW.format(age, "Normal", "SuccessfulRescale", hpa, "New size: 1")
    assert (reported(POD_LIST.format("kiln-0", "1/1", 0) + EVENT_LIST + events).verdict == "Healthy") is is_healthy


def test_a_probe_event_explains_the_restarts_in_a_pasted_pod_list() -> None:
    error = "Startup probe failed: HTTP probe failed with statuscode: 503"
    events = EVENT_LIST + EVENT_ROW.format("10s", "Warning", "Unhealthy", "pod/kiln-0", error)
    assert "startup probe" in reported(POD_LIST.format("kiln-0", "0/1", 7) + events).hypotheses[0].summary


@pytest.mark.parametrize(
    "later", ["", "INFO deleting an index\n" * 2 + "INFO low disk watermark [85%] no longer exceeded\n"]
)
def test_the_advice_mentions_a_later_success(later: str) -> None:
    error = "WARN flood stage disk watermark [95%] exceeded on [a], all indices on this node will be marked read-only"
    paste = POD_LIST.format("kiln-0", "1/1", 0) + f"$ kubectl logs kiln-0\n{error}\n{later}"
    assert ("may be resolved" in str(reported(paste))) is bool(later)


@pytest.mark.parametrize(("name", "is_control_plane"), [("etcd-0", False), ("etcd-a", True)])
def test_a_pasted_statefulset_pod_is_not_the_control_plane(name: str, is_control_plane: bool) -> None:
    line = (
        "WARN leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk\n"
    )
    report = reported(POD_LIST.format(name, "1/1", 0) + f"$ kubectl logs {name}\n" + line * 5)
    assert any(h.cause == Cause.CONTROL_PLANE_DOWN for h in report.hypotheses) is is_control_plane
