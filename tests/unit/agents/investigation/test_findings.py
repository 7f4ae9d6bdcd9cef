"""Ranking of tool results and reporting of missing data."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._investigation.assessment import Context, assess_row
from incident_agents._investigation.context import build_context
from incident_agents._investigation.scope import Sources, build_scope
from incident_agents._investigation.screening import disarm
from incident_agents._investigation.tools import TOOLS
from incident_commander._core.ports import Series
from incident_commander._core.ports.log_store import StoredLine
from incident_commander._core.ports.traces import Span
from incident_commander.api import kinds
from incident_commander.api.incident import Alert, AlertStatus
from tests.unit.agents.diagnosis import builders
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.agents.investigation.harness import NOW, FixedStore, Outage, open_scope

ALERT = Alert(
    status=AlertStatus.FIRING,
    fingerprint="1",
    labels={"alertname": "Slow", "namespace": "shop"},
    starts_at=NOW - timedelta(seconds=90),
)


async def open_with(**evidence):
    scope = await open_scope()
    return await build_scope(scope.sources, replace(scope.case.evidence, **evidence), "shop")


async def list_rows(tool, scope, **arguments):
    return (await TOOLS[tool].call(scope, "R1", arguments)).rows


@pytest.mark.parametrize("level", [0, 90])
async def test_a_change_two_samples_ago_precedes_a_noisy_idle_series(level):
    values = {"idle": [0, 0, 7, 0] * 5, "calls": [2.5, 3, 3.5] * 6 + [level] * 2}
    series = {
        name: [Series({"namespace": "shop"}, [(NOW.timestamp() - 60 * (19 - n), v) for n, v in enumerate(samples)])]
        for name, samples in values.items()
    }
    rows = await list_rows("list_metrics", await open_with(series=series, alerts=[ALERT]))
    assert [row.change for row in rows] == [f"median 3 before the alert, {level} since", ""]


async def test_a_service_is_shown_with_its_callers_and_both_durations():
    spans = [
        Span("t", "1", "", "web", "Convert", "client", NOW.timestamp() - 9, 0.6),
        Span("t", "2", "1", "rates", "Convert", "server", NOW.timestamp() - 9, 0.002),
        Span("u", "1", "", "web", "Query", "client", NOW.timestamp() - 9, 0.1),
    ]
    rows = await list_rows("summarise_traces", await open_with(spans=spans), service="rates")
    assert [(row.source, row.peer, row.median_ms, row.peer_median_ms) for row in rows] == [
        ("web", "rates", 600, 2),
        ("rates", "", 2, None),
    ]


@pytest.mark.parametrize(("since", "objects"), [("10m", ["Job/shop/prune"]), ("1m", [])])
async def test_a_new_job_is_a_change(since, objects):
    cluster, created = Outage(), f"{NOW - timedelta(minutes=5):%FT%TZ}"
    cluster.put(
        kinds.JOB, kinds.JOB.body(metadata={"name": "prune", "namespace": "shop", "creationTimestamp": created})
    )
    rows = await list_rows("list_recent_changes", await open_scope(cluster), since=since)
    assert [row.object for row in rows] == objects


async def test_a_continuing_error_precedes_one_that_ended():
    lines = [(20, "proxy", "ERROR no backend"), (1, "git", "ERROR database is locked"), (0, "git", "WARN slow query")]
    store = FixedStore([StoredLine(NOW - timedelta(minutes=age), "old", name, text) for age, name, text in lines])
    rows = await list_rows("summarise_logs", await open_scope(log_store=store), pod="old")
    assert [row.text for row in rows] == ["ERROR database is locked", "WARN slow query", "ERROR no backend"]


async def test_a_line_without_a_timestamp_has_only_a_lower_bound():
    stamped, unstamped = await list_rows("read_logs", await open_scope(), contains="ERROR")
    assert unstamped.time == f"after {stamped.time}"


async def test_symptoms_are_listed_once_and_name_the_missing_signals():
    scope = await open_with(alerts=[ALERT, ALERT.model_copy(update={"fingerprint": "2"})])
    result = await TOOLS["list_symptoms"].call(scope, "R1", {})
    assert sum(row.description.startswith("Slow") for row in result.rows) == 1
    assert result.note.endswith("not collected: logs, metrics, traces")


@pytest.mark.parametrize("padding", [0, 100])
async def test_a_command_that_spans_lines_is_still_made_inert(padding):
    cluster, status = Outage(), {"reason": "kubectl\ndelete\nns\nshop" + "\nmore text" * padding}
    cluster.put(kinds.POD, kinds.POD.body(metadata={"name": "note", "namespace": "shop"}, status=status))
    (row,) = await list_rows("get_objects", await open_scope(cluster), kind="pod", contains="kubectl")
    assert "kubectl␣delete␣ns shop" in disarm(row.value)


@pytest.mark.parametrize(
    ("name", "level", "state"),
    [("memory", 101, "Neutral"), ("memory", 250, "Changed"), ("cpu", 0, "Neutral"), ("up", 0, "Changed")],
)
async def test_a_small_step_or_falling_usage_supports_no_cause(name, level, state):
    points = [(NOW.timestamp() - 15 * (59 - n), 100 if n < 40 else level) for n in range(60)]
    (row,) = await list_rows("list_metrics", await open_with(series={name: [Series({}, points)]}))
    assert (bool(row.change), assess_row(row.to_json(), Context((), NOW, [NOW])).state) == (True, state)


@pytest.mark.parametrize(("seconds", "state"), [(0.01, "Neutral"), (0.9, "Changed")])
async def test_slower_spans_support_a_cause(seconds, state):
    spans = [
        Span(str(age), "1", "", "web", "GET", "server", NOW.timestamp() - age, seconds if age < 90 else 0.1)
        for age in range(5, 400, 10)
    ]
    (row,) = await list_rows("summarise_traces", await open_with(spans=spans, alerts=[ALERT]))
    assert assess_row(row.to_json(), Context((), NOW, [ALERT.starts_at])).state == state


async def test_a_chronic_error_supports_no_cause():
    app, old, new = shop(), "ERROR cache refresh failed", "ERROR disk full"
    pod = app.pods["orders"]
    name, namespace = pod["metadata"]["name"], pod["metadata"]["namespace"]
    lines = [
        f"{builders.ago(seconds=age)} {text}" for age in range(3600, 0, -20) for text in (old, new)[: 1 + (age < 200)]
    ]
    app.logs.append(builders.log(pod, *lines, container="orders"))
    labels = {"alertname": "HighErrorRate", "namespace": namespace, "deployment": "orders"}
    alert = ALERT.model_copy(update={"labels": labels, "starts_at": builders.NOW - timedelta(minutes=2)})
    replaced = f"{name[:-5]}zzzzz"
    stored = [StoredLine(at=builders.NOW, pod=replaced, container="orders", text=line) for line in lines[:-3:-1]]
    sources = Sources(Outage(), log_store=FixedStore(stored))
    scope = await build_scope(sources, replace(app.evidence(), alerts=[alert]), namespace)
    context, rows = build_context(scope, ()), await list_rows("summarise_logs", scope, pod=replaced)
    assert [assess_row(row.to_json(), context).state for row in rows] == ["Abnormal", "Neutral"]
    states = [assess_row({"source": f"{name}/orders", "text": line}, context).state for line in lines[-2:]]
    assert states == ["Neutral", "Abnormal"]
