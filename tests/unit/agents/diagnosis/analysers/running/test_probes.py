"""A probe that asks wrongly, told from an application that does not answer."""

from typing import Any

import pytest

from incident_agents._diagnosis.complaints.generic import add_error_detail
from incident_agents._diagnosis.engine import build_case, diagnose
from incident_agents._diagnosis.finding import build_workload_finding
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import Evidence, Log
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    container,
    deployment,
    ended,
    event,
    evidence,
    incident,
    log,
    pod,
    replica_set,
    running,
    template,
    told,
)
from tests.unit.agents.diagnosis.shop import shop

HTTP = {"httpGet": {"path": "/healthz", "port": 8080, "scheme": "HTTP"}, "periodSeconds": 10, "failureThreshold": 3}
REFUSED = 'Get "http://10.244.1.17:8080/healthz": dial tcp 10.244.1.17:8080: connect: connection refused'


def not_ready(
    why: str, probe: dict[str, Any], *, before: dict[str, Any] | None = None, lines: list[str] | None = None
) -> Evidence:
    """The readiness probe of a container that runs has failed for a while."""
    web = deployment(ready=0, revision=2, template=template("web", container(readinessProbe=probe)))
    objects: list[Object] = []
    new = replica_set(web, "7f9c8d5b44", revision=2, ready=0, age=900)
    if before is not None:
        old = template("web", container(readinessProbe=before))
        objects.append(replica_set(web, "6d4b75cb6d", revision=1, replicas=0, ready=0, template=old))
    sick = pod(new, "abcde", running(ready=False, age=890))
    failed = event(sick, "Unhealthy", f"Readiness probe failed: {why}", container="web", count=80)
    logs: list[Log] = [log(sick, *lines)] if lines else []
    return evidence(web, *objects, new, sick, failed, logs=logs)


@pytest.mark.parametrize(
    ("why", "probe", "cause", "problem"),
    [
        ("HTTP probe failed with statuscode: 404", HTTP, Cause.PROBE_MISCONFIGURED, "Path"),
        ("HTTP probe failed with statuscode: 503", HTTP, Cause.APP_NOT_ANSWERING, None),
        (
            'Get "https://10.244.1.17:8080/": http: server gave HTTP response to HTTPS client',
            {"httpGet": {"port": 8080, "scheme": "HTTPS"}},
            Cause.PROBE_MISCONFIGURED,
            "Protocol",
        ),
        (
            'Get "http://10.244.1.17:8080/": net/http: HTTP/1.x transport connection broken: malformed HTTP"',
            HTTP,
            Cause.PROBE_MISCONFIGURED,
            "Protocol",
        ),
        (
            "dial tcp 10.244.1.17:9999: connect: connection refused",
            {"tcpSocket": {"port": 9999}},
            Cause.PROBE_MISCONFIGURED,
            "Port",
        ),
        (REFUSED, HTTP, Cause.APP_NOT_ANSWERING, None),
        (
            'Get "http://10.244.1.17:8080/healthz": context deadline exceeded (Client.Timeout exceeded)',
            HTTP,
            Cause.APP_NOT_ANSWERING,
            None,
        ),
    ],
)
def test_the_kubelets_words_tell_a_wrong_question_from_silence(
    why: str, probe: dict[str, Any], cause: Cause, problem: str | None
) -> None:
    found = diagnose(not_ready(why, probe), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts.get("problem"), top.confidence >= 60) == (cause, problem, True), told(found)


def test_a_log_that_names_another_port_makes_the_probe_wrong() -> None:
    found = diagnose(not_ready(REFUSED, HTTP, lines=["INFO server listening on 0.0.0.0:9090"]), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts["problem"]) == (Cause.PROBE_MISCONFIGURED, "Port"), told(found)
    assert "9090" in top.summary


BAD_REQUEST = "HTTP probe failed with statuscode: 400"


@pytest.mark.parametrize(
    "line",
    [
        "http: TLS handshake error from 10.0.0.1:53331: client sent an HTTP request to an HTTPS server",
        "[info] 29#29: *1 client sent plain HTTP request to HTTPS port while reading client request headers",
        "ssl.SSLError: [SSL: HTTP_REQUEST] http request (_ssl.c:1007)",
        "io.netty.handler.ssl.NotSslRecordException: not an SSL/TLS record: 474554202f",
        "javax.net.ssl.SSLException: Unrecognized SSL message, plaintext connection?",
    ],
)
def test_plain_http_to_a_port_that_takes_tls_is_the_wrong_protocol(line: str) -> None:
    found = diagnose(not_ready(BAD_REQUEST, HTTP, lines=[line, line]), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts["problem"]) == (Cause.PROBE_MISCONFIGURED, "Protocol"), told(found)


def test_a_bad_request_alone_is_the_applications_answer() -> None:
    found = diagnose(not_ready(BAD_REQUEST, HTTP, lines=["GET /healthz 400 missing tenant"]), incident(), NOW)
    assert found.hypotheses[0].cause is Cause.APP_NOT_ANSWERING, told(found)


def test_a_log_that_names_the_port_keeps_the_blame_with_the_application() -> None:
    found = diagnose(not_ready(REFUSED, HTTP, lines=["listening on :8080", "deadlock detected"]), incident(), NOW)
    assert found.hypotheses[0].cause is Cause.APP_NOT_ANSWERING, told(found)


def test_a_rollout_that_changed_nothing_but_the_probe_is_blamed() -> None:
    tight = HTTP | {"timeoutSeconds": 1, "httpGet": {"path": "/deep", "port": 8080, "scheme": "HTTP"}}
    slow = 'Get "http://10.244.1.17:8080/deep": context deadline exceeded'
    found = diagnose(not_ready(slow, tight, before=HTTP), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts["problem"], top.confidence >= 85) == (Cause.PROBE_MISCONFIGURED, "Path", True), told(
        found
    )


def test_a_liveness_probe_that_kills_before_the_start_is_over_is_too_impatient() -> None:
    probe = HTTP | {"initialDelaySeconds": 1, "periodSeconds": 2, "failureThreshold": 2}
    web = deployment(ready=0, template=template("web", container(livenessProbe=probe)))
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    last = ended(137, "Error", lived=6)
    sick = pod(rs, "abcde", running(ready=False, restarts=4, age=5, lastState=last))
    objects = [
        rs,
        sick,
        event(sick, "Unhealthy", f"Liveness probe failed: {REFUSED}", container="web"),
        event(sick, "Killing", "Container web failed liveness probe, will be restarted", kind="Normal"),
    ]
    found = diagnose(evidence(web, *objects, logs=[log(sick, "warming caches 40 %")]), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts["problem"], top.facts["probe"]) == (Cause.PROBE_MISCONFIGURED, "Timing", "liveness")


def test_a_container_that_has_just_started_may_fail_its_readiness_probe() -> None:
    web = deployment(ready=1, template=template("web", container(readinessProbe=HTTP)))
    rs = replica_set(web, "6d4b75cb6d", ready=1)
    young = pod(rs, "abcde", running(ready=False, age=10), age=12)
    failed = event(young, "Unhealthy", f"Readiness probe failed: {REFUSED}", container="web", count=1)
    found = diagnose(evidence(web, rs, pod(rs, "fghij"), young, failed), incident(), NOW)
    assert all(h.confidence < 50 for h in found.hypotheses), told(found)


def test_a_readiness_failure_of_a_pod_that_is_ready_by_now_is_history() -> None:
    web = deployment(template=template("web", container(readinessProbe=HTTP)))
    rs = replica_set(web, "6d4b75cb6d")
    well = pod(rs, "abcde", running())
    failed = event(well, "Unhealthy", f"Readiness probe failed: {REFUSED}", container="web", count=1)
    found = diagnose(evidence(web, rs, well, pod(rs, "fghij"), failed), incident(), NOW)
    assert all(h.confidence < 50 for h in found.hypotheses), told(found)


NO_CONNECTION = (
    'Liveness probe failed: timeout: failed to connect service "10.244.1.17:{port}" within 1s: '
    "context deadline exceeded"
)


def grpc(port: int, **more: int) -> dict[str, Any]:
    return {"grpc": {"port": port}, "periodSeconds": 10, "failureThreshold": 3, **more}


@pytest.mark.parametrize(
    ("liveness", "readiness", "problem"),
    [
        (grpc(9090), grpc(8080), "Port"),
        (grpc(8080), {"httpGet": {"path": "/", "port": 8080}}, "Protocol"),
        (grpc(8080, initialDelaySeconds=1, periodSeconds=1, failureThreshold=1), grpc(8080), "Timing"),
    ],
)
def test_a_grpc_probe_without_a_connection_is_judged_by_what_else_is_known(
    liveness: dict[str, Any], readiness: dict[str, Any], problem: str
) -> None:
    spec = container("web", livenessProbe=liveness, readinessProbe=readiness)
    web = deployment(replicas=1, template=template("web", spec))
    owner = replica_set(web, "6d4b75cb6d", replicas=1)
    failing = pod(owner, "abcde", running("web", restarts=3, age=20, lastState={"terminated": ended(137, "Error")}))
    words = NO_CONNECTION.format(port=liveness["grpc"]["port"])
    events = [
        event(failing, "Unhealthy", words),
        event(failing, "Killing", "Container web failed liveness probe, will be restarted", kind="Normal"),
    ]
    found = diagnose(evidence(web, owner, failing, *events), incident(), NOW)
    top = found.hypotheses[0]
    assert (top.cause, top.facts.get("problem"), top.confidence >= 75) == (
        Cause.PROBE_MISCONFIGURED,
        problem,
        True,
    ), told(found)


@pytest.mark.parametrize(("age", "cause"), [(600, Cause.PROBE_MISCONFIGURED), (50, Cause.APP_NOT_ANSWERING)])
def test_grpc_fails_at_a_port_that_is_open_because_something_else_listens_there(age: float, cause: Cause) -> None:
    """Unless the probe that finds it open has had no time to fail."""
    alive = {"tcpSocket": {"port": 27017}, "initialDelaySeconds": 40, "periodSeconds": 15}
    spec = container("web", ports=[{"containerPort": 27017}], livenessProbe=alive, readinessProbe=grpc(27017))
    web = deployment(ready=0, template=template("web", spec))
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", running("web", ready=False, age=age))
    said = event(sick, "Unhealthy", NO_CONNECTION.format(port=27017).replace("Liveness", "Readiness"))
    found = diagnose(evidence(web, rs, sick, said), incident(), NOW)
    assert found.hypotheses[0].cause is cause, told(found)


@pytest.mark.parametrize(
    ("lines", "cause"),
    [
        (["loading routes: 22 of 96", "loading routes: 58 of 96", "SIGTERM, shutting down"], Cause.PROBE_MISCONFIGURED),
        (["loading routes: 22 of 96", "loading routes: 96 of 96", "waiting"], Cause.APP_NOT_ANSWERING),
        (["served 3 of 5", "nothing to do"], Cause.APP_NOT_ANSWERING),
    ],
)
@pytest.mark.parametrize("previous", [True, False])
def test_a_start_that_was_ended_half_done_wanted_more_time(lines: list[str], cause: Cause, previous: bool) -> None:
    probe = HTTP | {"initialDelaySeconds": 10, "periodSeconds": 10, "failureThreshold": 3}
    web = deployment(ready=0, template=template("web", container(livenessProbe=probe)))
    rs = replica_set(web, "6d4b75cb6d", ready=0)
    sick = pod(rs, "abcde", running(ready=False, restarts=4, age=5, lastState=ended(143, "Error", lived=45)))
    objects = [
        rs,
        sick,
        event(sick, "Unhealthy", f"Liveness probe failed: {REFUSED}", container="web"),
        event(sick, "Killing", "Container web failed liveness probe, will be restarted", kind="Normal"),
    ]
    found = diagnose(evidence(web, *objects, logs=[log(sick, *lines, previous=previous)]), incident(), NOW)
    assert found.hypotheses[0].cause is cause, told(found)


@pytest.mark.parametrize(("restarts", "age", "blamed"), [(7, 27, True), (7, 3600, False), (1, 27, False)])
def test_a_container_that_ends_in_order_for_its_probe_and_is_ready_again_is_not_well(
    restarts: int, age: float, blamed: bool
) -> None:
    """Between two ends it is ready each time; one end, or one of long ago, is no trouble."""
    asks = {"httpGet": {"path": "/healthz", "port": 8086}}
    web = deployment(template=template("web", container(livenessProbe=asks)))
    owner = replica_set(web, "6d4b75cb6d")
    again = pod(owner, "abcde", running(restarts=restarts, age=age, lastState=ended(0, "Completed", lived=45)))
    refused = (
        'Liveness probe failed: Get "http://10.244.1.9:8086/healthz": dial tcp 10.244.1.9:8086: connection refused'
    )
    killed = event(again, "Killing", "Container web failed liveness probe, will be restarted", kind="Normal")
    found = diagnose(evidence(None, web, owner, again, event(again, "Unhealthy", refused), killed), None, NOW)
    top = found.hypotheses[0]
    assert (top.cause is Cause.PROBE_MISCONFIGURED and top.facts["problem"] == "Port") is blamed, told(found)


@pytest.mark.parametrize(("image", "blamed"), [("redis:8", True), ("registry.example.com/web:1", False)])
def test_a_store_that_hangs_up_on_http_is_asked_in_the_wrong_protocol(image: str, blamed: bool) -> None:
    asks = {"httpGet": {"path": "/", "port": 8080}}
    web = deployment(replicas=1, ready=0, template=template("web", container(image=image, readinessProbe=asks)))
    owner = replica_set(web, "6d4b75cb6d", replicas=1, ready=0)
    sick = pod(owner, "abcde", running(ready=False, age=600))
    hung_up = event(sick, "Unhealthy", 'Readiness probe failed: Get "http://10.244.1.17:8080/": EOF', container="web")
    top = diagnose(evidence(web, owner, sick, hung_up), incident(), NOW).hypotheses[0]
    assert (top.facts.get("problem") == "Protocol") is blamed, top


@pytest.mark.parametrize(
    ("ready", "cause"),
    [(True, Cause.PROBE_MISCONFIGURED), (False, Cause.APP_NOT_ANSWERING)],
    ids=["ready", "not ready"],
)
def test_a_command_that_takes_too_long_is_the_probes_fault_where_the_application_is_ready(
    ready: bool, cause: Cause
) -> None:
    probe = {"exec": {"command": ["check"]}, "initialDelaySeconds": 60, "periodSeconds": 30, "failureThreshold": 5}
    web = deployment(template=template("web", container(livenessProbe=probe)))
    rs = replica_set(web, "7f9c8d5b44")
    killed = running(ready=ready, restarts=7, age=100, lastState=ended(137, "Error", lived=1800, since=101))
    sick = pod(rs, "abcde", killed)
    failed = event(sick, "Unhealthy", 'Liveness probe failed: command "check" timed out', container="web")
    kill = event(sick, "Killing", "Container web failed liveness probe, will be restarted", container="web")
    top = diagnose(evidence(web, rs, sick, failed, kill), incident(), NOW).hypotheses[0]
    assert top.cause is cause
    assert "longer than its timeoutSeconds (1 s)" in top.summary


@pytest.mark.parametrize(
    ("said", "cause"),
    [
        ("cat: can't open '/tmp/ready': No such file or directory", Cause.APP_NOT_ANSWERING),
        ('exec: "/bin/check": stat /bin/check: no such file or directory: unknown', Cause.PROBE_MISCONFIGURED),
        ("sh: check: not found", Cause.PROBE_MISCONFIGURED),
    ],
)
def test_a_file_that_the_command_misses_is_told_from_a_command_that_is_missing(said: str, cause: Cause) -> None:
    web = deployment(
        replicas=1, ready=0, template=template("web", container(readinessProbe={"exec": {"command": ["c"]}}))
    )
    owner = replica_set(web, "6d4b75cb6d", replicas=1, ready=0)
    sick = pod(owner, "abcde", running(ready=False, age=600))
    failed = event(sick, "Unhealthy", f"Readiness probe failed: {said}", container="web")
    assert diagnose(evidence(web, owner, sick, failed), incident(), NOW).hypotheses[0].cause is cause


def test_a_liveness_probe_without_patience_is_told_to_wait_longer() -> None:
    probe = {"exec": {"command": ["bin/alive"]}}
    web = deployment(template=template("web", container(livenessProbe=probe, readinessProbe=HTTP)))
    rs = replica_set(web, "7f9c8d5b44")
    slow = pod(rs, "abcde", running(restarts=9, age=400, lastState=ended(137, "Error", lived=3000, since=400)))
    said = event(slow, "Unhealthy", 'Liveness probe failed: command "bin/alive" timed out', container="web")
    killed = event(slow, "Killing", "Container web failed liveness probe, will be restarted")
    top = diagnose(evidence(web, rs, slow, said, killed), incident(), NOW).hypotheses[0]
    assert (top.cause, top.facts["problem"]) == (Cause.PROBE_MISCONFIGURED, "Timing")
    assert "Raise timeoutSeconds of the liveness probe of container web (now 1)" in top.facts["remedy"]


@pytest.mark.parametrize(
    "ended_with",
    [
        "failed to exec in container: container is in CONTAINER_EXITED state",
        "container not running (4f3c)",
        "cannot exec in a stopped container",
    ],
)
def test_a_probes_command_that_found_no_container_any_more_says_nothing_of_the_probe(ended_with: str) -> None:
    command = {"exec": {"command": ["cat", "/tmp/ready"]}}
    web = deployment(ready=0, template=template("web", container(readinessProbe=command)))
    owner = replica_set(web, "7f9c8d5b44", ready=0, age=900)
    again = running(ready=False, age=2, restarts=2, lastState=ended(1, "Error"))
    sick = pod(owner, "abcde", again)
    said = f"Readiness probe errored and resulted in unknown state: rpc error: code = Unknown desc = {ended_with}"
    found = diagnose(evidence(web, owner, sick, event(sick, "Unhealthy", said, container="web")), incident(), NOW)
    assert {Cause.APP_NOT_ANSWERING, Cause.PROBE_MISCONFIGURED}.isdisjoint(h.cause for h in found.hypotheses)
    assert found.hypotheses[0].cause is Cause.CRASH_LOOP


@pytest.mark.parametrize(("host", "told_to"), [("0.0.0.0", True), ("[::]", False)])
def test_a_server_of_ipv4_alone_is_not_reached_by_a_probe_that_comes_by_ipv6(host: str, told_to: bool) -> None:
    why = 'Get "http://[fd00::17]:8080/healthz": dial tcp [fd00::17]:8080: connect: connection refused'
    found = not_ready(why, HTTP, lines=[f"INFO server running on http://{host}:8080"])
    for one in found.objects["pods"]:
        one["status"]["podIP"] = "fd00::17"
    top = diagnose(found, incident(), NOW).hypotheses[0]
    assert (top.cause, "listen on ::" in top.facts.get("remedy", "")) == (Cause.APP_NOT_ANSWERING, told_to)


def test_a_host_that_an_application_does_not_take_is_named() -> None:
    made = shop()
    made.restarts("web")
    headers = [{"name": "Host", "value": "shop.example"}]
    probe = {"httpGet": {"path": "/status", "port": 8000, "httpHeaders": headers}}
    made.pods["web"]["spec"]["containers"][0]["readinessProbe"] = probe
    said = "Readiness probe failed: HTTP probe failed with statuscode: 400"
    made.more.append(event(made.pods["web"], "Unhealthy", said, count=9))
    top = made.diagnose().hypotheses[0]
    assert "rejects the host shop.example" in top.summary
    assert "httpGet.httpHeaders" in top.facts["remedy"]


def test_what_a_command_answers_tells_why_it_fails() -> None:
    made = shop()
    made.restarts("web")
    made.pods["web"]["spec"]["containers"][0]["readinessProbe"] = {"exec": {"command": ["vault", "status"]}}
    said = "Readiness probe failed: Key   Value\nSeal Type   shamir\nInitialized   false\nSealed   true"
    made.more.append(event(made.pods["web"], "Unhealthy", said, count=9))
    top = made.diagnose().hypotheses[0]
    assert "never initialised" in top.summary
    assert "vault operator init" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("why", "lines", "where", "helps"),
    [
        (
            'Get "https://10.244.1.17:8080/healthz": http: server gave HTTP response to HTTPS client',
            [],
            "HTTPS",
            "X-For",
        ),
        (
            'Get "https://10.244.1.17/healthz": dial tcp 10.244.1.17:443: connect: connection refused',
            [],
            "HTTPS",
            "X-For",
        ),
        (
            'Get "http://10.244.1.17/healthz/": dial tcp 10.244.1.17:80: connect: connection refused',
            [],
            "port 80",
            "/healthz",
        ),
        ('Get "/login": stopped after 10 redirects', [], "in a loop", "/healthz"),
        ("HTTP probe failed with statuscode: 401", ['10.0.0.1 - "GET /healthz HTTP/1.1" 302 0'], "401", "/healthz"),
    ],
)
def test_a_probe_that_fails_where_it_was_sent_on_to_is_redirected(
    why: str, lines: list[str], where: str, helps: str
) -> None:
    top = diagnose(not_ready(why, HTTP, lines=lines), incident(), NOW).hypotheses[0]
    assert top.cause is Cause.PROBE_MISCONFIGURED
    assert "is redirected" in top.summary
    assert where in top.summary
    assert helps in top.facts["remedy"]


def test_a_probe_that_speaks_tls_to_a_plain_port_is_told_its_scheme_and_nothing_of_other_programs() -> None:
    why = 'Get "https://10.244.1.17:8080/healthz": http: server gave HTTP response to HTTPS client'
    probe = {"httpGet": {"path": "/healthz", "port": 8080, "scheme": "HTTPS"}}
    top = diagnose(not_ready(why, probe, before=HTTP), incident(), NOW).hypotheses[0]
    assert "scheme: HTTP " in top.facts["lasting"]
    assert "remedy" not in top.facts


def test_the_line_that_an_advice_rests_on_stands_in_the_summary() -> None:
    lines = ["ERROR org.apache.lucene.store.LockObtainFailedException: Lock held by another program: /ix/write.lock"]
    seen = not_ready("HTTP probe failed with statuscode: 500", HTTP, lines=lines)
    case = build_case(seen, incident(), NOW)
    cited = citing.cite_log(seen.logs[0], lines[0])
    bare = build_workload_finding(
        Cause.APP_NOT_ANSWERING, case.workloads[0], confidence=70, summary="it fails", evidence=[cited]
    )
    assert "LockObtainFailedException" in add_error_detail(case, bare).summary


def test_of_two_probes_that_time_out_the_one_that_ends_the_container_comes_first() -> None:
    asks = {"exec": {"command": ["ping"]}}
    web = deployment(ready=0, template=template("web", container(readinessProbe=asks, livenessProbe=asks)))
    owner = replica_set(web, "7f9c8d5b44", ready=0)
    sick = pod(owner, "abcde", running(ready=False, restarts=4, age=50, lastState=ended(137, "Error", lived=3000)))
    events = [
        event(sick, "Unhealthy", 'Readiness probe failed: command "ping" timed out', age=10),
        event(sick, "Unhealthy", 'Liveness probe failed: command "ping" timed out'),
        event(sick, "Killing", "Container web failed liveness probe, will be restarted"),
    ]
    top = diagnose(evidence(web, owner, sick, *events), incident(), NOW).hypotheses[0]
    assert top.facts["probe"] == "liveness"
    assert "timeoutSeconds" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("took", "age", "blamed"),
    [
        ((120, 130), 100, False),
        ((120,), 135, False),
        ((120, 130), 240, True),
        ((8, 400), 100, True),
        ((900,), 620, True),
        ((3000,), 100, True),
    ],
    ids=["in time", "a little late", "far too late", "the shortest counts", "not for ever", "ready once more"],
)
def test_a_container_is_only_starting_for_as_long_as_its_siblings_took(
    took: tuple[int, ...], age: int, blamed: bool
) -> None:
    web = deployment(replicas=3, ready=2, template=template("web", container(readinessProbe=HTTP)))
    rs = replica_set(web, "6d4b75cb6d")
    siblings = [pod(rs, f"old{n}x", running(age=3600)) for n in range(len(took))]
    for sibling, seconds in zip(siblings, took, strict=True):
        sibling["status"]["conditions"][1]["lastTransitionTime"] = ago(seconds=3600 - seconds)
    new = pod(rs, "abcde", running(ready=False, age=age), age=age)
    failed = event(new, "Unhealthy", f"Readiness probe failed: {REFUSED}", container="web", age=5)
    found = diagnose(evidence(web, rs, *siblings, new, failed), incident(), NOW)
    assert any(h.cause is Cause.APP_NOT_ANSWERING for h in found.hypotheses) is blamed, told(found)


@pytest.mark.parametrize(("since", "cause"), [(900, Cause.PROBE_MISCONFIGURED), (120, Cause.APP_NOT_ANSWERING)])
def test_a_probe_that_the_running_container_has_passed_before_is_not_called_wrong(since: int, cause: Cause) -> None:
    found = not_ready("HTTP probe failed with statuscode: 404", HTTP)
    (sick,) = found.list_objects(kinds.POD)
    sick["status"]["conditions"][1]["lastTransitionTime"] = ago(seconds=since)
    assert diagnose(found, incident(), NOW).hypotheses[0].cause is cause


@pytest.mark.parametrize(("since", "cause"), [(90_000, Cause.PROBE_MISCONFIGURED), (1000, Cause.APP_NOT_ANSWERING)])
def test_nor_is_one_that_its_pods_passed_before_a_restart(since, cause):
    found = not_ready("HTTP probe failed with statuscode: 404", HTTP, before=HTTP)
    (web,), (_, old) = (
        found.list_objects(kinds.DEPLOYMENT),
        sorted(found.list_objects(kinds.REPLICA_SET), key=fields.name, reverse=True),
    )
    old["metadata"]["creationTimestamp"] = ago(seconds=90_000)
    web["status"]["conditions"] = [{"type": "Available", "status": "False", "lastTransitionTime": ago(seconds=since)}]
    assert diagnose(found, incident(), NOW).hypotheses[0].cause is cause


@pytest.mark.parametrize(
    ("unready", "sibling", "way_back"),
    [(300, False, True), (100, False, True), (0, False, False), (300, True, False)],
    ids=["none has answered", "it hung soon", "it hung after five minutes", "another one answers"],
)
def test_a_release_whose_pods_never_answer_has_a_way_back(unready, sibling, way_back):
    web = deployment(revision=2, template=template("web", container(image="web:2", readinessProbe=HTTP)))
    old = replica_set(web, "6d4b75cb6d", ready=1, template=template("web", container(readinessProbe=HTTP)))
    new = replica_set(web, "7f9c8d5b44", revision=2, ready=0, age=300)
    sick = pod(new, "abcde", running(ready=False, age=300))
    sick["status"]["conditions"][1]["lastTransitionTime"] = ago(seconds=unready)
    failed = event(sick, "Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 503", container="web")
    others = [pod(old, "fghij", running()), *([pod(new, "klmnp", running(age=300))] if sibling else [])]
    top = diagnose(evidence(web, old, new, sick, *others, failed), incident(), NOW).hypotheses[0]
    assert (top.cause, top.facts.get("servedRevision")) == (Cause.APP_NOT_ANSWERING, "1" if way_back else None)


def test_a_probe_that_failed_once_is_not_blamed_for_a_container_that_ends_at_once_since():
    made = shop()
    ended = {"exitCode": 1, "reason": "Error", "startedAt": ago(seconds=30), "finishedAt": ago(seconds=30)}
    made.restarts("orders", lastState={"terminated": ended})
    orders = made.pods["orders"]
    orders["spec"]["containers"][0]["livenessProbe"] = HTTP
    failed = "Liveness probe failed: HTTP probe failed with statuscode: 404"
    made.more.append(event(orders, "Unhealthy", failed, container="orders", age=200))
    assert made.diagnose().hypotheses[0].cause is Cause.CRASH_LOOP


def test_a_rollout_that_changed_only_the_probe_keeps_the_advice_about_the_listening_port(monkeypatch):
    monkeypatch.setattr(
        "incident_agents._diagnosis.analysers.running.probe_failures.listening_ports", lambda *_: {8080}
    )
    moved = HTTP | {"httpGet": {"path": "/healthz", "port": 9090}}
    failing = not_ready("dial tcp 10.244.1.17:9090: connect: connection refused", moved, before=HTTP)
    top = diagnose(failing, incident(), NOW).hypotheses[0]
    assert "changed only the probe" in top.summary
    assert top.facts["lasting"].startswith("Use port 8080 instead of 9090")
