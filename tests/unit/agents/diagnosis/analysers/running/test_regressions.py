"""A revision whose pods are well can still be the cause: since it came requests fail."""

from dataclasses import replace
from datetime import timedelta
from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_agents._diagnosis.report.next_step import next_step
from incident_commander._core.ports import Series
from incident_commander._facts.changes.after_change import filter_evidence_since
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.statement import CitationKind, Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    NS,
    ago,
    container,
    deployment,
    endpoint_slice,
    evidence,
    log,
    node,
    pod,
    replica_set,
    running,
    service,
    template,
)
from tests.unit.agents.diagnosis.exporters import gauge
from tests.unit.agents.diagnosis.shop import shop, tier

MINUTES = 60.0


def ratio(pod_name: str, first: float, last: float, share: float) -> Series:
    """One value in 15 s between two points in time (minutes ago)."""
    at = [NOW.timestamp() - 15 * n for n in range(240) if last * 4 <= n <= first * 4][::-1]
    return Series({"namespace": NS, "pod": pod_name}, tuple((when, share) for when in at))


def believed(
    before: float | None,
    after: float | None,
    *,
    rolled: float = 5,
    over: float = 0,
    of_store: float | None = None,
    alerts: tuple[Alert, ...] = (),
    query: str = "request_error_ratio",
    more: list[Series] | None = None,
    back: bool = False,
    fixed: float | None = None,
    cause: Cause = Cause.CRASH_AFTER_ROLLOUT,
) -> Hypothesis | None:
    """The newest revision of web as a cause. Shares of its failed requests before and after it came, minutes ago."""
    variables = {"DB_HOST": "store", "DB_PORT": "8080"}
    old = template("web", container("web", "registry.example.com/web:1", env=env(variables)))
    new = template("web", container("web", "registry.example.com/web:2", env=env(variables)))
    web = deployment(replicas=1, revision=2, template=new)
    retired = replica_set(web, "5b5c9d7f6c", revision=1, replicas=0, ready=0, template=old)
    current = replica_set(web, "6d4b75cb6d", revision=2, replicas=1, ready=1, age=rolled * MINUTES)
    own = pod(current, "abcde", running(age=rolled * MINUTES), age=rolled * MINUTES)
    store = deployment("store", replicas=1)
    kept = replica_set(store, "7f9c5d6b44", replicas=1, ready=1)
    behind = pod(kept, "fghij", running("store"))
    if back:
        current["metadata"]["creationTimestamp"] = ago(days=9)
        web["status"]["conditions"] = [{"type": "Progressing", "status": "True", "lastUpdateTime": ago(minutes=rolled)}]
    series = more or []
    if before is not None:
        series.append(ratio("web-5b5c9d7f6c-klmnp", 30, rolled, before))
    if after is not None:
        series.append(ratio("web-6d4b75cb6d-abcde", rolled - 0.25, over, after))
    if over:
        series.append(ratio("web-6d4b75cb6d-abcde", over, 0, 0.0))
    if of_store is not None:
        series.append(ratio("store-7f9c5d6b44-fghij", rolled, 0, of_store))
    services = [service("web", {"app": "web"}), service("store", {"app": "store"}, port=8080)]
    slices = [endpoint_slice(one, True) for one in services]
    found = evidence(None, web, retired, current, own, store, kept, behind, *services, *slices, node())
    found = replace(found, series={query: series}, alerts=alerts)
    if fixed is not None:
        found = filter_evidence_since(found, NOW - timedelta(minutes=fixed))
    told = diagnose(found, None, NOW).hypotheses
    return next((h for h in told if h.cause is cause and h.confidence >= CONFIDENCE_THRESHOLD), None)


def test_a_revision_since_which_requests_take_longer_is_why_however_long_ago_it_came() -> None:
    """The coincidence is what tells."""
    found = believed(20.0, 600.0, rolled=25, query="request_latency_milliseconds")
    assert found is not None
    assert found.confidence > 80
    assert "a request takes 600 ms, up from 20 ms" in found.summary
    assert believed(20.0, 22.0, rolled=25, query="request_latency_milliseconds") is None


def env(variables: dict[str, str]) -> list[dict[str, str]]:
    return [{"name": name, "value": value} for name, value in variables.items()]


def firing(since: float, name: str = "HighErrorRate") -> Alert:
    labels = {"alertname": name, "namespace": NS, "app": "web"}
    at = NOW - timedelta(minutes=since)
    return Alert(fingerprint="f00", status=AlertStatus.FIRING, labels=labels, starts_at=at)


def test_a_share_of_failures_that_jumps_with_the_newest_revision_is_its_doing() -> None:
    found = believed(0.001, 0.4)
    assert found is not None
    assert found.object is not None
    assert found.object.name == "web"
    assert "40% of its requests fail" in found.summary
    assert "image" in found.facts["changed"]
    assert {c.kind for c in found.evidence} >= {CitationKind.METRIC, CitationKind.OBJECT}


@pytest.mark.parametrize("name", ["HighErrorRate", "Zebra"])
def test_an_unmeasured_alert_of_any_name_only_suggests_the_release(name) -> None:
    measured, alerted = (
        believed(0.001, 0.4),
        believed(None, None, alerts=(firing(2, name),), cause=Cause.HARMFUL_CHANGE),
    )
    assert measured is not None
    assert alerted is not None
    assert alerted.confidence < 60 < measured.confidence


@pytest.mark.parametrize(("fixed", "is_blamed"), [(1, False), (3, True)])
def test_after_a_fix_only_a_new_alert_suggests_the_release(fixed, is_blamed):
    assert bool(believed(None, None, alerts=(firing(2),), fixed=fixed, cause=Cause.HARMFUL_CHANGE)) is is_blamed


def test_nobody_is_sent_to_the_last_words_of_a_container_that_runs():
    found = believed(None, None, alerts=(firing(2),), cause=Cause.HARMFUL_CHANGE)
    assert "--previous" not in next_step(found).command


@pytest.mark.parametrize(
    ("before", "after", "more"),
    [
        (0.0, 0.0, {}),
        (0.001, 0.02, {}),
        (0.3, 0.35, {}),
        (0.0, 0.4, {"rolled": 20, "over": 10}),
        (0.0, 0.4, {"of_store": 0.5}),
        (None, None, {"alerts": (firing(12),)}),
        (None, None, {"alerts": (firing(2, "HighLatency"),)}),
        (None, 0.4, {}),
    ],
    ids=[
        "no failures",
        "few",
        "as many before",
        "it is over",
        "whom it calls fails too",
        "the alert is older",
        "the alert is about something else",
        "nothing is known of before",
    ],
)
def test_otherwise_a_rollout_is_no_cause(before: float | None, after: float | None, more: dict[str, Any]) -> None:
    assert believed(before, after, **more) is None


def test_so_is_a_delay_of_its_requests_though_all_of_them_are_answered() -> None:
    found = believed(40, 1300, query="request_latency_milliseconds")
    assert found is not None
    assert "a request takes 1300 ms, up from 40 ms" in found.summary


@pytest.mark.parametrize(("before", "after"), [(400, 800), (5, 60)])
def test_a_little_more_delay_is_told_but_never_acted_upon(before: float, after: float) -> None:
    found = believed(before, after, query="request_latency_milliseconds")
    assert found is not None
    assert "servedRevision" not in found.facts


def test_less_than_that_is_everyday_life() -> None:
    assert believed(40, 60, query="request_latency_milliseconds") is None


def test_a_workload_of_which_no_revision_is_known_is_slow_for_another_reason() -> None:
    made = shop()
    made.deployments["orders"]["kind"] = "StatefulSet"
    late = gauge((20, 900), namespace=NS, pod=made.pods["orders"]["metadata"]["name"])
    found = made.diagnose(series={"request_latency_milliseconds": [late]})
    assert all(h.cause is not Cause.CRASH_AFTER_ROLLOUT for h in found.hypotheses)


@pytest.mark.parametrize(("first", "blamed"), [(4, True), (8, False)], ids=["since it came", "before it came"])
def test_whoever_callers_wait_for_since_its_newest_revision_is_slow_by_what_that_changed(
    first: float, blamed: bool
) -> None:
    slow = template("web", container("web", env=env({"BATCH_PAUSE": "9"})))
    web = deployment(replicas=1, revision=2, template=slow)
    before = replica_set(web, "5b5c9d7f6c", revision=1, replicas=0, ready=0, template=template("web"))
    newest = replica_set(web, "6d4b75cb6d", revision=2, replicas=1, ready=1, age=5 * MINUTES)
    own = pod(newest, "abcde", running(age=5 * MINUTES), age=5 * MINUTES)
    caller = deployment("cart", replicas=1)
    calling = replica_set(caller, "7f9c5d6b44", replicas=1, ready=1)
    waiting = pod(calling, "fghij", running("cart"))
    late = [at(minutes, "ERROR GET http://web:80/items: read timed out") for minutes in (first, 2, 1, 0.1)]
    spoken = log(waiting, at(12, "INFO served"), at(10, "INFO served"), *late)
    offered = [service("web", {"app": "web"}), endpoint_slice(service("web", {}), True)]
    found = diagnose(
        evidence(None, web, before, newest, own, caller, calling, waiting, *offered, node(), logs=[spoken]), None, NOW
    )
    blaming = [h for h in found.hypotheses if h.cause is Cause.CRASH_AFTER_ROLLOUT]
    assert bool(blaming) is blamed, found
    assert all("env (BATCH_PAUSE), it is slow: Deployment/shop/cart" in h.summary for h in blaming), blaming


def test_failures_of_a_pod_that_is_gone_do_not_clear_who_calls_its_successor():
    assert believed(0.001, 0.4, of_store=0.0, more=[ratio("store-5c8d7b9f66-zxwvt", 5, 0, 0.5)]) is not None


def test_going_back_to_an_older_revision_is_not_blamed_for_what_goes_on():
    assert believed(0.001, 0.4, back=True) is None
    assert believed(0.001, 0.4, back=True, alerts=(firing(2),)) is not None


def at(minutes, words):
    return f"{NOW - timedelta(minutes=minutes):%Y-%m-%dT%H:%M:%SZ} {words}"


def failures(words, first=4.5, last=0.0):
    return [at(first - (first - last) * n / 19, words) for n in range(20)]


def with_release(security=None, **logs):
    """orders got another image five minutes ago; its revision before is known to have served."""
    made = shop()
    before = template("orders", container("orders", "registry.example.com/orders:1"))
    before["spec"]["containers"][0] |= {"securityContext": security} if security else {}
    made.release("orders", 5 * MINUTES, old_ready=1, template=before)
    made.logs = [log(made.pods[name], *lines, container=name) for name, lines in logs.items()]
    return made.diagnose().hypotheses[0]


@pytest.mark.parametrize(("first", "way_back"), [(4.5, True), (9, False)])
def test_a_caller_whose_failures_began_with_the_revision_shows_the_way_back(first, way_back):
    top = with_release(
        orders=failures("ERROR cannot price the basket"),
        web=[at(20, "INFO up"), *failures('"POST /orders HTTP/1.1" 500', first)],
    )
    assert (top.cause, top.object.name) == (Cause.CRASH_AFTER_ROLLOUT, "orders")
    assert ("rollout undo" in next_step(top).command) is way_back


@pytest.mark.parametrize(("pause", "blamed"), [(6, True), (50, False)])
def test_a_pause_between_requests_does_not_end_the_failures_of_a_young_pod(pause, blamed):
    top = with_release(orders=[*failures("ERROR cannot price the basket", 1.5, pause / 60), at(0, "INFO served")])
    assert (top.cause is Cause.CRASH_AFTER_ROLLOUT) is blamed


@pytest.mark.parametrize(
    ("words", "first", "blamed"),
    [
        ("ERROR skipping a record: SerializationException: Unknown magic byte!", 4.5, True),
        ("ERROR bad event: json: cannot unmarshal number into Go struct field Order.id of type string", 4.5, True),
        ("ERROR skipping a record: SerializationException: Unknown magic byte!", 9, False),
        ("ERROR the printer is out of paper", 4.5, False),
    ],
    ids=["Java", "Go", "before the release", "another failure"],
)
def test_who_cannot_read_its_messages_since_a_neighbours_release_points_to_that(words, first, blamed):
    top = with_release(web=[at(20, "INFO up"), *failures(words, first)])
    named = (top.cause, top.object and top.object.name) == (Cause.CRASH_AFTER_ROLLOUT, "orders")
    assert (named and top.confidence > CONFIDENCE_THRESHOLD) is blamed, top


@pytest.mark.parametrize(("refused", "explains"), [(4.6, True), (15, False)])
def test_a_login_that_was_refused_once_explains_the_failures_that_follow(refused, explains):
    lines = [at(20, "INFO up"), at(refused, "ERROR nats: Authorization Violation"), *failures("ERROR cannot publish")]
    assert (with_release(web=lines).cause is Cause.DATABASE_CREDENTIALS_INVALID) is explains


def test_a_changed_security_context_is_called_by_its_name():
    top = with_release({"readOnlyRootFilesystem": False}, orders=failures("ERROR cannot price the basket"))
    assert "its securityContext" in top.summary


def test_nobody_is_told_to_take_back_a_release_that_migrated_though_no_command_is_given():
    made = shop()
    claim = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
    made.deployments["orders"]["spec"]["template"]["spec"] |= claim
    made.release("orders", 5 * MINUTES, template=template("orders", container("orders", "orders:1")))
    migrated = at(4.8, "INFO migration 14 complete")
    told = {"orders": [migrated, *failures("ERROR no price")], "web": [at(20, "INFO up"), *failures("ERROR no order")]}
    made.logs = [log(made.pods[name], *lines, container=name) for name, lines in told.items()]
    top = made.diagnose().hypotheses[0]
    assert (top.cause, next_step(top).text.split()[0]) == (Cause.CRASH_AFTER_ROLLOUT, "Fix")


@pytest.mark.parametrize(
    ("words", "blamed"),
    [
        ("sync: the upload failed: curl: (22) The requested URL returned error: 400", True),
        ("basket 7: HTTP 503", True),
        ("basket 7: HTTP 404", False),
        ("12 passed, 0 failed: done", False),
    ],
)
def test_a_script_that_has_no_levels_fails_by_its_words(words, blamed):
    top = with_release(orders=failures(words))
    assert (top.cause is Cause.CRASH_AFTER_ROLLOUT and words in top.summary) is blamed


def test_who_reads_the_store_that_it_fills_shows_the_way_back_as_a_caller_does():
    made = shop()
    made.add("feed", tier("feed", "feed:2", 8080, DB_HOST="db"), 8080)
    made.release("feed", 5 * MINUTES, old_ready=1, template=template("feed", container("feed", "feed:1")))
    told = {"feed": failures("ERROR cannot read a price"), "web": [at(20, "INFO up"), *failures("ERROR no prices")]}
    made.logs = [log(made.pods[name], *lines, container=name) for name, lines in told.items()]
    assert "rollout undo Deployment/feed" in next_step(made.diagnose().hypotheses[0]).command


def test_a_release_that_put_an_empty_dir_in_place_of_a_claim_is_to_get_that_back():
    made, claim = shop(), {"name": "data", "persistentVolumeClaim": {"claimName": "prices"}}
    made.deployments["orders"]["spec"]["template"]["spec"]["volumes"] = [{"name": "data", "emptyDir": {}}]
    made.release("orders", 5 * MINUTES, template=template("orders", container("orders"), volumes=[claim]))
    made.logs = [log(made.pods["orders"], *failures("ERROR no prices"), container="orders")]
    assert "point volume data at PVC prices again" in next_step(made.diagnose().hypotheses[0]).text
