"""People learn once, by an Event and a metric, that models cost as much as they may."""

import random
from decimal import Decimal

import pytest
from prometheus_client import CollectorRegistry

from incident_commander._adapters.telemetry.registry import PrometheusTelemetry
from incident_commander._processes.coordinator.model_caps import SpendingLimitReporter
from incident_commander._reporting.llm.budget import Amount, Limits, Period
from incident_commander._reporting.llm.ledger import CapReached
from incident_commander.api.kinds import EVENT
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.unit.processes.gateway.harness import Bench, NoLogs, Yielding
from tests.unit.reporting.llm.scripted import ledger


async def test_an_event_and_a_metric_say_it_once_an_hour() -> None:
    bench, telemetry = Bench(), PrometheusTelemetry(CollectorRegistry())
    cluster = Yielding(bench.api, NoLogs(), bench.audit, bench.faults, random.Random(1), "admin")
    news = SpendingLimitReporter(cluster, bench.clock, OPERATOR_NAMESPACE, telemetry)
    limits = Limits({Period.HOUR: Amount(Decimal(1), 9)}, 0, {"shop": {Period.HOUR: Amount(Decimal(1), 5)}})

    async def refused(namespace: str, tokens: int) -> None:
        with pytest.raises(CapReached):
            await ledger(limits, bench, news.report).reserve(
                Amount(Decimal(0), tokens), critical=False, namespace=namespace
            )

    for _ in range(2):
        await refused("web", 10)
        await refused("shop", 6)
    said = [event["message"] for event in await cluster.list(EVENT, OPERATOR_NAMESPACE)]
    rest = "Model requests over the limit are skipped until the next hour. Incident handling is not affected"
    assert sorted(said) == [
        f"0 of 9 tokens of this hour are spent, and the request may cost 10 tokens. {rest}",
        f"in namespace shop 0 of 5 tokens of this hour are spent, and the request may cost 6 tokens. {rest}",
    ]
    name = "incident_commander_language_model_caps_reached_total"
    for scope in ("Cluster", "Namespace"):
        assert telemetry.registry.get_sample_value(name, {"scope": scope, "period": "hour"}) == 1
    bench.clock.advance(3600)
    await refused("web", 10)
    assert len(await cluster.list(EVENT, OPERATOR_NAMESPACE)) == 3
