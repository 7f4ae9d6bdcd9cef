"""A chronic error is never the cause, and a visible failure is never Healthy."""

from dataclasses import replace
from datetime import timedelta
from urllib.parse import quote_plus

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander._core.ports import Series
from incident_commander._facts.logs.errors import parse_http_status
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, AlertStatus
from tests.unit.agents.diagnosis.builders import NOW, ago, log
from tests.unit.agents.diagnosis.pasted.test_pasted_pods import diagnosed
from tests.unit.agents.diagnosis.shop import shop

SCHEMA = 'ERROR column "title" does not exist'
LOOKUP = "ERROR dial tcp: lookup db on 10.96.0.10:53: no such host"
SERVED = {'INFO "GET /orders HTTP/1.1" 200 12': range(1, 3600, 10)}
PODS = (
    "$ kubectl get pods\nNAME                    READY   STATUS    RESTARTS   AGE\n"
    "tram-7d9f8c6b5d-x2k4q   1/1     Running   0          8d\n"
)


def examine(ages, alert="", baseline=None, alerting="orders", *, expression="", has_metrics=True, database=None):
    """Diagnose a shop whose orders pod logged each line at the given ages in seconds."""
    app = shop()
    pod = app.pods["orders"]

    def build_log(ages, pod=pod):
        records = sorted(((age, line) for line, group in ages.items() for age in group), reverse=True)
        return log(
            pod,
            *(f"{ago(seconds=age)} {line}" for age, line in records),
            container=pod["spec"]["containers"][0]["name"],
        )

    app.logs.append(build_log(ages))
    if database:
        app.logs.append(build_log(database, app.pods["db"]))
    labels = {
        "alertname": alert,
        "namespace": pod["metadata"]["namespace"],
        "deployment": alerting,
        "severity": "critical",
    }
    firing = Alert(
        fingerprint="f",
        status=AlertStatus.FIRING,
        labels=labels,
        starts_at=NOW - timedelta(minutes=2),
        generator_url=f"http://prometheus/graph?g0.expr={quote_plus(expression)}",
    )
    past = [build_log(baseline)] if baseline else []
    return diagnose(
        replace(
            app.evidence(),
            alerts=[firing] if alert else [],
            baseline_logs=past,
            series={"up": [Series({}, ((NOW.timestamp(), 1.0),))]} if has_metrics else {},
        ),
        None,
        NOW,
    )


@pytest.mark.parametrize("alert", ["", "HighErrorRate"])
@pytest.mark.parametrize("period", [5, 400])
def test_a_steady_error_is_reported_as_chronic(alert, period):
    diagnosis = examine({**SERVED, SCHEMA: range(2, 3600, period)}, alert)
    assert diagnosis.hypotheses[0].cause is Cause.UNKNOWN
    assert "chronic" in diagnosis.hypotheses[0].summary
    assert bool(diagnosis.healthy) is not bool(alert)


def test_a_chronic_error_does_not_hide_a_new_one():
    top = examine({**SERVED, LOOKUP: range(2, 3600, 3), SCHEMA: range(5, 300, 20)}, "HighErrorRate").hypotheses[0]
    assert top.cause is Cause.APPLICATION_ERROR
    assert "title" in top.summary


def test_one_error_is_no_rise():
    assert examine({**SERVED, SCHEMA: [400]}, "HighErrorRate").hypotheses[0].cause is Cause.UNKNOWN


def test_a_short_tail_needs_a_baseline_to_be_chronic():
    tail = {SCHEMA: range(2, 400, 5)}
    assert examine(tail, "HighErrorRate").hypotheses[0].cause is Cause.APPLICATION_ERROR
    assert examine(tail, "HighErrorRate", {SCHEMA: range(3000, 3400, 5)}).hypotheses[0].cause is Cause.UNKNOWN


@pytest.mark.parametrize(
    ("alert", "alerting", "seconds", "cause"),
    [
        ("SyntheticCheckFailing", "web", 3600, Cause.UNKNOWN),
        ("SyntheticCheckFailing", "web", 1200, Cause.APPLICATION_ERROR),
        ("SyntheticCheckFailing", "orders", 3600, Cause.APPLICATION_ERROR),
        ("QueueBacklog", "web", 3600, Cause.APPLICATION_ERROR),
        ("", "", 3600, Cause.UNKNOWN),
    ],
    ids=["elsewhere", "short log", "alerting workload", "gradual symptom", "only sign of failure"],
)
def test_a_steady_error_with_an_undated_symptom(alert, alerting, seconds, cause):
    top = examine({SCHEMA: range(2, seconds, 5)}, alert, alerting=alerting).hypotheses[0]
    assert top.cause is cause
    assert "title" in top.summary


@pytest.mark.parametrize("has_metrics", [True, False])
def test_an_unlinked_steady_error_is_no_cause(has_metrics):
    lines = {"INFO polling": range(1, 3600, 10), SCHEMA: range(2, 3600, 60)}
    diagnosis = examine(lines, has_metrics=has_metrics)
    top = diagnosis.hypotheses[0]
    assert top.cause is Cause.UNKNOWN
    assert "chronic" in top.summary
    assert "title" in top.summary
    assert bool(diagnosis.healthy) is has_metrics


def test_a_steady_error_explains_equally_old_failed_requests():
    lines = {'INFO "GET /orders HTTP/1.1" 500 12': range(1, 3600, 60), SCHEMA: range(2, 3600, 60)}
    assert examine(lines).hypotheses[0].cause is Cause.APPLICATION_ERROR


def test_a_steady_database_error_is_a_cause_if_it_reaches_a_client():
    activity = {"INFO polling": range(1, 3600, 10)}
    failing = {**activity, "ERROR could not resize shared memory segment": range(2, 3600, 60)}
    assert examine(activity, database=failing).healthy
    assert examine(failing, database=failing).hypotheses[0].cause is Cause.APPLICATION_ERROR


@pytest.mark.parametrize(
    ("alert", "expression", "is_gradual"),
    [
        ("Rule7", "outbox_rows > 1000", True),
        ("Rule7", "time() - export_last_success_seconds > 3600", True),
        ("Rule7", "probe_success == 0", False),
        ("QueueBacklog", 'rate(http_requests_total{code="500"}[5m]) > 1', False),
        ("FulfillmentDegraded", "", False),
    ],
)
def test_the_expression_decides_whether_an_alert_is_gradual(alert, expression, is_gradual):
    top = examine({SCHEMA: range(2, 3600, 5)}, alert, alerting="web", expression=expression).hypotheses[0]
    assert (top.cause is Cause.APPLICATION_ERROR) is is_gradual


@pytest.mark.parametrize(
    ("ends", "request_period", "is_healthy"),
    [
        ((910, 2710, 4510), 300, False),
        ((910, 2710), 300, True),
        ((910, 2710, 4510), 20, True),
        ((4510, 5410, 6310), 300, True),
    ],
    ids=["recurring", "twice", "still serving", "stopped"],
)
def test_recurring_outages_are_not_healthy(ends, request_period, is_healthy):
    bursts = {"WARN cannot load the basket": [end + age for end in ends for age in range(0, 100, 5)]}
    diagnosis = examine(bursts | dict.fromkeys(SERVED, range(1, 7200, request_period)))
    assert bool(diagnosis.healthy) is is_healthy
    assert "basket" in diagnosis.hypotheses[0].summary or is_healthy


def test_a_steady_error_can_cause_a_backlog():
    assert examine({SCHEMA: range(2, 3600, 5)}, "QueueBacklog").hypotheses[0].cause is Cause.APPLICATION_ERROR


@pytest.mark.parametrize(
    ("failure", "success"),
    [
        ("ERROR ledger export was turned down", "INFO ledger export completed"),
        ('INFO "POST /ledger/7 HTTP/1.1" 500 1', 'INFO "POST /ledger/8 HTTP/1.1" 201 1'),
    ],
)
def test_an_operation_whose_latest_attempts_failed_is_not_healthy(failure, success):
    diagnosis = examine({**SERVED, success: [2100, 2700], failure: [300, 900, 1500]})
    assert not diagnosis.healthy
    assert "ledger" in diagnosis.hypotheses[0].summary
    assert examine({**SERVED, success: [20, 2100, 2700], failure: [300, 900, 1500]}).healthy


def test_hours_of_nothing_but_errors_are_not_healthy():
    assert not examine({"ERROR ledger export was turned down": range(5, 20_000, 60)}).healthy


@pytest.mark.parametrize(
    ("output", "quote"),
    [
        ("$ curl tram\ncurl: (52) Empty reply from server", "Empty reply"),
        ("$ curl -I tram\nHTTP/1.1 502 Bad Gateway", "502"),
        ("$ kubectl logs tram-7d9f8c6b5d-x2k4q\nERROR depot timed out", "depot timed out"),
        ("$ kubectl get endpoints\nNAME   ENDPOINTS   AGE\ndepot  <none>      8d", "depot"),
    ],
)
def test_a_pasted_failure_is_quoted(output, quote):
    assert diagnosed(PODS).healthy
    diagnosis = diagnosed(f"{PODS}{output}\n")
    assert not diagnosis.healthy
    assert quote in diagnosis.hypotheses[0].summary


@pytest.mark.parametrize(
    ("paste", "expected", "unexpected"),
    [
        ('03/03/2026 11:59:00 AM level=error msg="depot 4 has moved"', "failure (depot 4 has moved)", "assessed"),
        (
            "NAME     READY   STATUS         RESTARTS   AGE\n"
            "bus-0    0/1     Init:0/1       0          9m\n"
            "tram-0   0/1     ErrImagePull   0          9m",
            "tram",
            "bus",
        ),
        ("$ kubectl logs db-0\n2026-03-03 11:59:00.000 UTC [431] FATAL:  depot is closed", "depot", "exit"),
        (
            '$ kubectl logs web-0\n"GET / HTTP/1.1" 200 5\nERROR open /srv/logo.png: no such file or directory\n'
            "$ kubectl logs tram-0\n" + "curl: (6) Could not resolve host: depot\n" * 4,
            "depot",
            "logo",
        ),
    ],
    ids=["log alone", "stated reason first", "session error", "repeated error first"],
)
def test_a_paste_is_summarised_by_its_main_failure(paste, expected, unexpected):
    summary = diagnosed(f"{paste}\n").hypotheses[0].summary
    assert expected in summary
    assert unexpected not in summary


@pytest.mark.parametrize(
    ("output", "error"),
    [
        ("progress: 1200 imported in total", "ledger was turned down"),
        ("rendered page 3", "write /data/out: no space left on device"),
        ("generated report 3", "dial tcp db:5432: connection refused"),
        ("order 7 stored", "order 8 could not be stored"),
    ],
)
def test_occasional_output_does_not_clear_a_failing_worker(output, error):
    assert not examine({f"INFO {output}": range(4, 3600, 37), f"ERROR {error}": range(2, 3600, 5)}).healthy


@pytest.mark.parametrize(
    ("line", "status"),
    [
        ('[error] 7#7: *214 upstream timed out, request: "GET /cart HTTP/1.1"', ""),
        ("[Tue Mar  3 11:58:01 2026] 10.0.0.4:51234 [200]: POST /orders", "200"),
        ("app[503]: GET /orders", ""),
    ],
)
def test_status_before_the_method_is_not_confused_with_a_connection_id(line, status):
    assert parse_http_status(line) == status


@pytest.mark.parametrize(("live", "deleted", "is_healthy"), [(0.0, 0.6, True), (0.6, 0.0, False), (None, 0.0, False)])
def test_only_existing_pods_show_whether_requests_succeed(live, deleted, is_healthy):
    app = shop()
    pod = app.pods["orders"]
    name, namespace = pod["metadata"]["name"], pod["metadata"]["namespace"]
    lines = (f"{ago(seconds=age)} ERROR ledger was turned down" for age in range(3600, 0, -5))
    app.logs.append(log(pod, *lines, container=pod["spec"]["containers"][0]["name"]))
    ratios = [
        Series({"namespace": namespace, "pod": source}, tuple((NOW.timestamp() + n, ratio) for n in range(-600, 1, 30)))
        for source, ratio in ((name, live), (f"{name.rpartition('-')[0]}-zzzzz", deleted))
        if ratio is not None
    ]
    diagnosis = diagnose(replace(app.evidence(), series={"request_error_ratio": ratios}), None, NOW)
    assert bool(diagnosis.healthy) is is_healthy
