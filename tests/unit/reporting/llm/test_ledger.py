"""What was spent is known to all replicas and after a restart."""

import asyncio
from datetime import timedelta
from decimal import Decimal

import pytest

from incident_commander._reporting.llm.budget import OTHERS, Amount, Limits, Period
from incident_commander._reporting.llm.ledger import NAME, CapReached
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import NotAnswered
from tests.unit.processes.gateway.harness import Bench
from tests.unit.reporting.llm.scripted import ledger

CENT = Amount(Decimal("0.01"), 10)
FOUR_CENTS = Limits({Period.DAY: Amount(Decimal("0.04"), 1000)}, reserve=0)


async def test_replicas_that_ask_at_once_share_one_cap_and_a_restart_forgets_nothing() -> None:
    bench = Bench()
    replicas = [ledger(FOUR_CENTS, bench) for _ in range(3)]
    await asyncio.gather(*(one.reserve(CENT, critical=False) for one in replicas))
    aside = await ledger(FOUR_CENTS, bench).reserve(CENT, critical=False)
    with pytest.raises(NotAnswered, match=r"0.04 of 0.04 US dollars of this day"):
        await ledger(FOUR_CENTS, bench).reserve(CENT, critical=False)
    await ledger(FOUR_CENTS, bench).settle(aside, Amount())
    await ledger(FOUR_CENTS, bench).reserve(CENT, critical=False)


async def test_nothing_is_spent_while_what_was_spent_cannot_be_read() -> None:
    bench = Bench()
    await ledger(bench=bench).reserve(CENT, critical=False)
    stored = bench.api.store.get(CONFIG_MAP, OPERATOR_NAMESPACE, NAME)
    assert stored is not None
    stored["data"]["hour"] = "{}"
    with pytest.raises(NotAnswered, match="delete it"):
        await ledger(bench=bench).reserve(CENT, critical=True)


async def test_a_namespace_that_has_spent_its_share_leaves_the_rest_to_others() -> None:
    bench, one_cent = Bench(), {Period.DAY: Amount(Decimal("0.01"), 1000)}
    limits = Limits(FOUR_CENTS.caps, 0, {OTHERS: one_cent})
    aside = await ledger(limits, bench).reserve(CENT, critical=False, namespace="shop")
    with pytest.raises(NotAnswered, match=r"in namespace shop .* of this day are spent"):
        await ledger(limits, bench).reserve(CENT, critical=False, namespace="shop")
    await ledger(limits, bench).reserve(CENT, critical=False, namespace="web")
    await ledger(limits, bench).settle(aside, Amount())
    await ledger(limits, bench).reserve(CENT, critical=False, namespace="shop")
    bench.clock.advance(timedelta(days=1).total_seconds())
    await ledger(limits, bench).reserve(CENT, critical=False, namespace="web")
    stored = bench.api.store.get(CONFIG_MAP, OPERATOR_NAMESPACE, NAME)
    assert stored is not None
    assert "shop.day" not in stored["data"], "accounts that are over would pile up"


async def test_a_cap_is_told_once_in_its_period_whoever_is_refused() -> None:
    bench, heard = Bench(), list[str]()

    async def tell(cap: CapReached) -> None:
        heard.append(str(cap))

    limits = Limits({Period.DAY: Amount(Decimal("0.001"), 1000)}, reserve=0)
    for _ in range(3):
        with pytest.raises(CapReached):
            await ledger(limits, bench, tell).reserve(CENT, critical=False)
    assert len(heard) == 1
    bench.clock.advance(timedelta(days=1).total_seconds())
    with pytest.raises(CapReached):
        await ledger(limits, bench, tell).reserve(CENT, critical=False)
    assert len(heard) == 2
