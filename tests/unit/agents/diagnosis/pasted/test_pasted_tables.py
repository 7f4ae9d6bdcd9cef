"""A pod table omits names, images and start times. Its diagnosis must not contradict that of the full objects."""

import json

import pytest

from incident_agents._diagnosis.engine import Workup
from incident_agents._diagnosis.verdict import Verdict
from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.pasted.test_pasted_pods import NOW

POD = "cart-5f6b8d7c9d-m4n5p"


def diagnose(*parts: str) -> Workup:
    return diagnose_bundle(build_bundle([("paste", "".join(parts).encode())], NOW))


def format_table(command: str, *rows: str) -> str:
    """Align rows whose cells are separated by a bar."""
    cells = [row.split("|") for row in rows]
    widths = [max(map(len, column)) + 3 for column in zip(*cells, strict=True)]
    lines = ("".join(map(str.ljust, row, widths, strict=False)).rstrip() for row in cells)
    return "\n".join((f"$ {command}", *lines, ""))


def list_pods(*rows: str) -> str:
    return format_table("kubectl get pods", "NAME|READY|STATUS|RESTARTS|AGE", *rows)


def show_log(arguments: str, *lines: str) -> str:
    return "\n".join((f"$ kubectl logs {arguments}", *lines, ""))


@pytest.mark.parametrize("ready", ["1/1", "3/3"])
@pytest.mark.parametrize(
    ("restarts", "age", "is_healthy"),
    [
        ("9 (4m ago)", "3h", False),
        ("1 (2m ago)", "12d", False),
        ("31 (40m ago)", "2d", False),
        ("48", "5h", False),
        ("0", "3h", True),
        ("1 (35m ago)", "3h", True),
        ("7 (35m ago)", "200d", True),
        ("40 (3d ago)", "9d", True),
        ("2 (5m ago)", "6m", True),
        ("6 (40m ago)", "42m", True),
        ("12", "90d", True),
    ],
)
def test_a_ready_pod_is_unhealthy_while_it_keeps_restarting(ready, restarts, age, is_healthy):
    workup = diagnose(list_pods(f"{POD}|{ready}|Running|{restarts}|{age}"))
    assert workup.verdict is (Verdict.HEALTHY if is_healthy else Verdict.UNKNOWN)
    assert is_healthy or "restart" in workup.diagnosis.hypotheses[0].summary


def test_restarts_are_read_from_a_wide_table_of_all_namespaces():
    heading = "NAMESPACE|NAME|READY|STATUS|RESTARTS|AGE|IP|NODE"
    table = format_table("kubectl get pods -A -o wide", heading, "shop|cart-0|2/2|Running|22 (15m ago)|8h|10.1.0.4|n1")
    assert diagnose(table).verdict is Verdict.UNKNOWN


REFUSED = "Liveness probe failed: dial tcp 10.1.0.4:9000: connect: connection refused"
KILLED = "Container cart failed liveness probe, will be restarted"
EVENT_ROWS = (f"20s|Warning|Unhealthy|pod/{POD}|{REFUSED}", f"20s|Normal|Killing|pod/{POD}|{KILLED}")
EVENTS = format_table("kubectl get events", "LAST SEEN|TYPE|REASON|OBJECT|MESSAGE", *EVENT_ROWS)
WARNINGS = format_table("kubectl events --types=Warning", "LAST SEEN|TYPE|REASON|OBJECT|MESSAGE", EVENT_ROWS[0])
WIDE_EVENTS = format_table(
    "kubectl get events -o wide",
    "LAST SEEN|TYPE|REASON|OBJECT|SUBOBJECT|MESSAGE",
    *(row.replace(f"{POD}|", f"{POD}|spec.containers{{cart}}|") for row in EVENT_ROWS),
)
MIGRATING = "INFO Migrating schema public to version 12"


@pytest.mark.parametrize("events", [EVENTS, WIDE_EVENTS, WARNINGS], ids=["all", "wide", "warnings"])
@pytest.mark.parametrize("option", ["", "-c cart"])
@pytest.mark.parametrize("state", ["0/1|Running", "0/1|CrashLoopBackOff", "1/2|Running", ""])
def test_a_probe_that_interrupts_a_migration_needs_a_startup_probe(events, option, state):
    table = list_pods(f"{POD}|{state}|3 (15s ago)|6m") if state else ""
    top = diagnose(table, events, show_log(f"{POD} --previous {option}", MIGRATING)).diagnosis.hypotheses[0]
    assert top.cause is Cause.PROBE_MISCONFIGURED
    assert "startupProbe" in top.facts["remedy"]
    assert "migration" in top.facts["avoid"]


@pytest.mark.parametrize(
    ("state", "events", "log"),
    [
        ("0/1|Running", EVENTS, show_log(f"{POD} -p", MIGRATING, "INFO listening on port 9000", "INFO GET /cart")),
        ("1/2|Running", EVENTS, show_log(f"{POD} -p -c indexer", MIGRATING)),
        (
            "1/2|Running",
            EVENTS,
            show_log(f"{POD} -p", 'Defaulted container "indexer" out of: indexer, cart', MIGRATING),
        ),
        ("0/1|Running", EVENTS, show_log(f"{POD} -p", MIGRATING, "INFO Schema update finished")),
        ("0/1|OOMKilled", WARNINGS, show_log(f"{POD} -p", MIGRATING)),
    ],
    ids=["had started", "other container", "other default container", "finished", "out of memory"],
)
def test_a_migration_that_the_probe_did_not_interrupt_is_no_cause(state, events, log):
    hypotheses = diagnose(list_pods(f"{POD}|{state}|3 (15s ago)|6m"), events, log).diagnosis.hypotheses
    assert not any("interrupting" in hypothesis.summary for hypothesis in hypotheses)


def test_a_probe_of_unknown_timing_is_not_called_too_early():
    top = diagnose(list_pods(f"{POD}|0/1|Running|3 (15s ago)|6m"), EVENTS).diagnosis.hypotheses[0]
    assert top.cause is Cause.APP_NOT_ANSWERING
    assert "previous container's log" in top.facts["remedy"]
    assert "restart" in top.facts["avoid"]


SERVER_LINES = [
    '2026-12-22 16:29:{}.310 UTC [812] FATAL:  role "probe" does not exist',
    '2026-12-22 16:29:{}.310 GMT [812] app@shop FATAL:  password authentication failed for user "app"',
    '2026-12-22 16:29:{} UTC [812]: [1-1] user=app,db=shop FATAL:  no pg_hba.conf entry for host "::1"',
    "2026-12-22 16:29:{}.310 UTC [1] WARNING C-0x55d1: shop/app@[::1]:44 pooler error: password authentication failed",
    "2026-12-22T16:29:{}.310441Z 93 [Note] [MY-010926] [Server] Access denied for user 'probe'@'localhost'",
    "2026-12-22T16:29:{}.310441Z 93 [Note] Access denied for user 'probe'@'localhost' (using password: NO)",
    "2026-12-22 16:29:{} 93 [Warning] Access denied for user 'probe'@'localhost' (using password: NO)",
    "2026-12-22 16:29:{}.31 Logon       Login failed for user 'probe'. Reason: Password did not match. [CLIENT: ::1]",
    "2026-12-22 16:29:{}.310441+00:00 [error] <0.771.0> PLAIN login refused: user 'probe' - invalid credentials",
    '{{"t":{{"$date":"2026-12-22T16:29:{}.310+00:00"}},"s":"I",  "c":"ACCESS",   "id":20249,   "ctx":"conn7",'
    '"msg":"Authentication failed","attr":{{"mechanism":"SCRAM-SHA-256","error":"AuthenticationFailed: bad"}}}}',
    '{{"level":"info","ts":"2026-12-22T16:29:{}Z","logger":"postgres","msg":"record","record":{{"error_severity":"FATAL",'
    '"message":"password authentication failed for user \\"probe\\""}}}}',
]
CLIENT_LINES = [
    '2026-12-22 16:29:{}.310 UTC [7] ERROR: login: FATAL:  password authentication failed for user "app"',
    'psql: error: connection to server at "db" failed: FATAL:  role "app{}" does not exist',
    "2026-12-22 16:29:{} [ERROR] Access denied for user 'app'@'10.1.0.4' (using password: YES)",
]


def repeat(line: str) -> list[str]:
    return [line.format(second) for second in range(10, 60, 10)]


@pytest.mark.parametrize("line", SERVER_LINES)
@pytest.mark.parametrize("pod", ["main-0", "store-7b9c6d5f48-x2k4z"])
def test_a_server_that_rejects_a_login_is_not_its_own_client(pod, line):
    workup = diagnose(list_pods(f"{pod}|1/1|Running|0|9d", f"{POD}|1/1|Running|0|2d"), show_log(pod, *repeat(line)))
    assert workup.verdict is not Verdict.CAUSE_FOUND


@pytest.mark.parametrize(
    "line",
    [
        "2026-12-22 16:29:{}.310 UTC [812] LOG:  could not accept SSL connection: certificate verify failed",
        "1:M 22 Dec 2026 16:29:{}.310 # Error accepting a client connection: SSL routines::certificate verify failed",
    ],
)
def test_a_server_that_rejects_the_certificate_of_a_client_is_no_cause(line):
    workup = diagnose(list_pods("main-0|1/1|Running|0|9d"), show_log("main-0", *repeat(line)))
    assert workup.verdict is not Verdict.CAUSE_FOUND


def test_a_server_is_recognised_after_the_output_of_its_entrypoint():
    log = show_log("main-0", *["preparing the data directory"] * 12, *repeat(SERVER_LINES[0]))
    assert diagnose(list_pods("main-0|1/1|Running|0|9d"), log).verdict is not Verdict.CAUSE_FOUND


@pytest.mark.parametrize("line", [SERVER_LINES[1], *SERVER_LINES[8:10]])
def test_a_server_log_alone_shows_that_a_client_is_rejected(line):
    top = diagnose(show_log("main-0", *repeat(line))).diagnosis.hypotheses[0]
    assert "rejects a client's login" in top.summary
    assert "dependency" not in top.facts["remedy"]


def test_a_server_is_recognised_by_its_log_if_its_image_is_custom():
    containers = [{"name": "main", "image": "registry.example.com/store:4"}]
    status = {"phase": "Running", "containerStatuses": [{"name": "main", "ready": True, "state": {"running": {}}}]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "main-0"}, "spec": {"containers": containers}}
    manifest = f"$ kubectl get pod main-0 -o json\n{json.dumps(pod | {'status': status}, indent=2)}\n"
    assert diagnose(manifest, show_log("main-0", *repeat(SERVER_LINES[0]))).verdict is not Verdict.CAUSE_FOUND


@pytest.mark.parametrize(
    ("pod", "is_server"),
    [
        ("shop-postgresql-0", True),
        ("postgres-7b9c6d5f48-x2k4z", True),
        ("postgres-backup-0", False),
        ("postgrest-0", False),
    ],
)
def test_a_server_with_an_unknown_log_format_is_recognised_by_its_name(pod, is_server):
    log = show_log(pod, *repeat('FATAL:  role "probe{}" does not exist'))
    assert (diagnose(list_pods(f"{pod}|1/1|Running|0|9d"), log).verdict is not Verdict.CAUSE_FOUND) is is_server


@pytest.mark.parametrize("line", CLIENT_LINES)
@pytest.mark.parametrize("pod", [POD, "blog-mysql-7b9c6d5f48-x2k4z"])
def test_a_client_whose_login_is_rejected_is_still_the_cause(pod, line):
    table = list_pods("postgres-0|1/1|Running|0|9d", f"{pod}|0/1|CrashLoopBackOff|5 (1m ago)|9m")
    top = diagnose(table, show_log(pod, *repeat(line))).diagnosis.hypotheses[0]
    assert top.cause is Cause.DATABASE_CREDENTIALS_INVALID
    assert pod.startswith(top.object.name)


FAILURE = 'Upgrade "cart" failed: post-upgrade hooks failed: job cart-seed failed: DeadlineExceeded'
UPDATED = "Tue Dec 22 14:02:11 2026"


@pytest.mark.parametrize(
    "paste",
    [
        format_table("helm history cart -n shop", "REVISION|UPDATED|STATUS|CHART|DESCRIPTION", f"4|{UPDATED}|{ending}")
        for ending in (f"failed|cart-2.1.0|{FAILURE}", "pending-upgrade|cart-2.1.0|Preparing upgrade")
    ]
    + [
        format_table(
            "helm ls -A", "NAME|NAMESPACE|REVISION|UPDATED|STATUS|CHART", f"cart|shop|4|{UPDATED}|failed|cart-2"
        ),
        f"$ helm status cart\nNAME: cart\nLAST DEPLOYED: {UPDATED}\nNAMESPACE: shop\nSTATUS: failed\nREVISION: 4\n",
    ],
)
def test_a_helm_release_is_checked_with_helm(paste):
    output = diagnose(paste).diagnosis.model_dump_json()
    assert "helm history cart -n shop" in output
    assert "kubectl describe" not in output


def test_a_resource_of_the_same_kind_is_checked_with_kubectl():
    condition = {"type": "Ready", "status": "False", "reason": "ReconcileError", "message": "cannot pull the chart"}
    release = {"apiVersion": "helm.crossplane.io/v1beta1", "kind": "Release", "status": {"conditions": [condition]}}
    manifest = json.dumps(release | {"metadata": {"name": "cart", "namespace": "shop"}}, indent=2)
    assert "kubectl describe Release/cart" in diagnose(manifest).diagnosis.model_dump_json()
