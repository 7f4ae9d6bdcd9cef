"""Statistics, agents, status and the link from notifications."""

import asyncio
from datetime import datetime, timedelta
from decimal import Decimal
from unittest.mock import AsyncMock

import pytest

from incident_commander._core.ports import Query, Series
from incident_commander._fixes.gitops.source import APPLICATION
from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander._processes.notifier.links import expand_links
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import Records, format_month
from incident_commander._reporting.llm.budget import Amount, Limits, Period
from incident_commander._reporting.llm.ledger import Ledger
from incident_commander.api import kinds
from incident_commander.api.meta import format_time
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import ConfigurationError, Forbidden
from incident_commander.settings import Settings
from incident_rehearsal._simulator.faults import Fault
from incident_rehearsal._simulator.world import World
from tests.unit.cli.stage import COUNCIL, Stage, incident
from tests.unit.core.consensus.council import NOW
from tests.unit.fixes.gitops.test_pause import APP, HOLD, hold
from tests.unit.processes.console.rest.harness import Identity, connect, fetch, store


async def test_statistics_equal_the_monthly_report_of_the_cli() -> None:
    stage = Stage()
    cost = {"money": "100", "money_low": "80", "money_high": "130", "currency": "EUR"}
    for minutes, outcome, namespace in (
        (2, "Remediated", "shop"),
        (4, "Remediated", "shop"),
        (9, "RolledBack", "shop"),
        (50, "Escalated", "bank"),
    ):
        times = {"began": NOW - timedelta(minutes=minutes), "over": NOW, "ended": NOW}
        record = Record(
            uid=str(minutes),
            name="web",
            namespace=namespace,
            outcome=outcome,
            by_hand={"minutes": "30", "basis": "estimate"},
            **times,
            **cost,
        )
        await Records(stage.cluster, OPERATOR_NAMESPACE).add(record)
    client = connect(Identity(stage.cluster))
    printed = await asyncio.to_thread(stage.run, "report", "month", "--month", format_month(NOW), "-n", "shop")
    assert (await client.get("/api/v1/statistics/report?namespace=shop&format=markdown")).text == printed.out, (
        printed.err
    )
    statistics = await fetch(client, "/api/v1/statistics", namespace="shop")
    totals = statistics["totals"]
    assert [totals[key] for key in ("incidents", "automatic", "failedFixes", "medianRecoverySeconds")] == [3, 2, 1, 240]
    assert [totals["costs"][0][key] for key in ("low", "value", "high")] == [240, 300, 390]
    assert (statistics["avoidedMinutes"], statistics["trend"]) == (54, [totals])
    assert [figure["value"] for figure in statistics["report"]["figures"]] == [
        "3",
        "4 min",
        "4 min",
        "300 EUR",
        "54 min",
    ]


async def test_agents_show_heartbeat_and_quarantine_without_naming_the_incident() -> None:
    cluster = store(incident())
    for agent, age in zip(COUNCIL.agents, (5, 60), strict=False):
        spec = {
            "holderIdentity": "pod",
            "leaseDurationSeconds": 15,
            "renewTime": format_time(NOW - timedelta(seconds=age)),
        }
        cluster.put(
            kinds.LEASE,
            {"metadata": {"name": f"agent-{agent.metadata.name}", "namespace": OPERATOR_NAMESPACE}, "spec": spec},
        )
    quarantine = {"offence": "Equivocation", "incident": "bank/ledger", "message": "bank", "since": format_time(NOW)}
    cluster.put(kinds.AGENT, COUNCIL.agents[2].to_json() | {"status": {"quarantine": quarantine}})
    agents = await fetch(connect(Identity(cluster)), "/api/v1/agents")
    assert [agent["state"] for agent in agents["items"][:4]] == ["Ready", "Unavailable", "Quarantined", "Unavailable"]
    assert "bank" not in str(agents)


async def test_status_shows_cluster_wide_data_only_to_cluster_wide_readers() -> None:
    def query(query: Query, at: datetime) -> list[Series]:
        value = {"status_destination_succeeded": 0, "status_sink_failed": 0, "status_model_seconds": 6}.get(
            query.name, 2
        )
        return [Series({"instance": "a:1", "destination": "chat", "sink": "s3", "model": "small"}, [(0, value)])]

    world = World(1)
    data = {"shop.state": "Tripped", "bank.state": "Tripped"}
    world.apply(
        kinds.CONFIG_MAP, OPERATOR_NAMESPACE, kinds.CONFIG_MAP.body(metadata={"name": BREAKER_CONFIG_MAP}, data=data)
    )
    ledger = Ledger(world.cluster(), world.clock, OPERATOR_NAMESPACE, Limits({Period.DAY: Amount(Decimal(5), 100)}, 0))
    await ledger.reserve(Amount(Decimal("0.25"), 1), critical=False)
    client = connect(
        identity := Identity(world.cluster()), world.clock.now, metrics=AsyncMock(**{"query.side_effect": query})
    )
    status = await fetch(client, "/api/v1/status")
    assert [status[key][0]["state"] for key in ("destinations", "sinks", "models")] == [
        "Failing",
        "Healthy",
        "Degraded",
    ]
    assert (status["processes"][0]["name"], status["models"][0]["meanLatencySeconds"]) == ("a:1", 3)
    assert {"period": "day", "spentUsd": 0.25, "capUsd": 5} in status["budgets"]
    identity.namespaces = ["shop"]
    status = await fetch(client, "/api/v1/status")
    assert (status["breaker"]["trippedNamespaces"], status["destinations"], len(status["gaps"])) == (["shop"], [], 1)


async def test_status_names_an_orphaned_pause_or_counts_it_without_access_to_applications() -> None:
    world = World(1)
    world.add_namespace("cd")
    world.apply(APPLICATION, "cd", hold(APP, HOLD))
    metrics = AsyncMock(**{"query.return_value": [Series({"state": "Orphaned"}, [(0, 2)])]})
    client = connect(Identity(world.cluster()), world.clock.now, metrics=metrics)
    (warning,) = (await fetch(client, "/api/v1/status"))["orphanedPauses"]
    assert "Application/cd/shop is still paused for Deployment/shop/web" in warning
    world.faults.add(Fault(lambda call: call.resource == APPLICATION.resource, lambda: Forbidden("denied")))
    (warning,) = (await fetch(client, "/api/v1/status"))["orphanedPauses"]
    assert "without an Incident: 2" in warning


def test_notifications_link_to_the_incident_page() -> None:
    settings = Settings.from_environment({"INCIDENT_COMMANDER_CONSOLE_URL": "https://ic.example/tools/"})
    assert expand_links(incident(), settings.notify_links) == (
        ("Console", "https://ic.example/tools/incidents/shop/web-crash"),
    )


@pytest.mark.parametrize(
    "url", ["ic.example", "javascript:alert(1)", "https://a:b@ic.example", "https://ic.example/ops?a=1"]
)
def test_an_invalid_console_url_is_rejected(url: str) -> None:
    with pytest.raises(ConfigurationError, match="CONSOLE_URL"):
        Settings.from_environment({"INCIDENT_COMMANDER_CONSOLE_URL": url})


async def test_statistics_are_incomplete_while_an_ended_incident_has_no_record() -> None:
    cluster = Stage().cluster
    client = connect(Identity(cluster))
    assert not (await fetch(client, "/api/v1/statistics"))["isIncomplete"]
    cluster.put(kinds.INCIDENT, incident().to_json() | {"status": {"finishedAt": format_time(NOW)}})
    assert (await fetch(client, "/api/v1/statistics"))["isIncomplete"]


async def test_stops_hide_other_namespaces_and_their_incidents() -> None:
    cluster = store(incident())
    data = dict.fromkeys(("state", "shop.state", "bank.state"), "Tripped")
    data["reason"] = "3 of the last 5 attempts failed or were undone: bank/web (Failed)"
    cluster.put(
        kinds.CONFIG_MAP, {"metadata": {"namespace": OPERATOR_NAMESPACE, "name": BREAKER_CONFIG_MAP}, "data": data}
    )
    async with connect(Identity(cluster, namespaces=["shop"])) as client:
        stops = (await fetch(client, "/api/v1/stops"))["items"]
        assert (await client.post("/api/v1/resume", json={"stoppedAt": "0001-01-01T00:00:00+10:00"})).status_code == 422
    assert [stop["namespace"] for stop in stops] == [None, "shop"]
    assert "bank" not in str(stops)
