"""Errors that a pod's startup or the clients cause authorise neither a rollback nor an undo."""

from dataclasses import replace

import pytest

from incident_commander.api import kinds
from incident_rehearsal._simulator.dataplane.monitoring import RequestMonitoring
from tests.simulation import test_service_measure
from tests.simulation.test_service_measure import DOWN, FLAKY, SLOW, Store


@pytest.mark.parametrize(("startup_seconds", "tag"), [(220, "1"), (90_000, "2")])
async def test_a_rollback_stays_only_if_its_recreated_pods_start(startup_seconds, tag, monkeypatch):
    monkeypatch.setattr(test_service_measure, "RequestMonitoring", lambda: RequestMonitoring(is_proxy=True))
    store = Store()
    await store.wait(30)
    store.faults["api:1"] = {"ready_after": startup_seconds}

    def use_recreate(old):
        return {**old, "spec": {**old["spec"], "strategy": {"type": "Recreate"}}}

    store.world.api.change(kinds.DEPLOYMENT, "shop", "api", use_recreate, manager="helm")
    await store.release(FLAKY)
    digest = store.fixing.status.plan.digest
    store.decide(store.fixing, approval={"approver": "ana", "decision": "Approve", "planDigest": digest})
    await store.until(lambda: store.tag == "1", 60)
    await store.wait(320)
    has_paged = any(notice.event == "Escalated" for notice in store.notices)
    assert (store.tag, has_paged) == (tag, tag == "2"), store.fixing.status.message


@pytest.mark.parametrize("fault", [SLOW, FLAKY], ids=["another rule", "the same rule"])
async def test_a_shift_to_client_errors_keeps_the_fix_and_pages(fault, monkeypatch):
    rules = [replace(r, expression=r.expression.replace("5..", "[45]..")) for r in RequestMonitoring().build_rules()]
    monkeypatch.setattr(RequestMonitoring, "build_rules", lambda _: rules)
    store = Store(has_known_metrics=False)
    await store.release(fault)
    scrape = store.world.prometheus.exporters["http"]
    store.world.prometheus.exporters["http"] = lambda: (
        (metric, {k: "404" if v == "503" else v for k, v in labels.items()}, n) for metric, labels, n in scrape()
    )
    store.impair("api:1", DOWN)
    status = await store.await_page(330)
    assert (store.tag, status.verification.result) == ("1", "Inconclusive"), status.message


@pytest.mark.parametrize(("bad_seconds", "tag"), [(25, "2"), (150, "1")])
async def test_a_rule_without_for_needs_a_second_bad_scrape(bad_seconds, tag, monkeypatch):
    monitoring = RequestMonitoring(for_seconds=0, is_proxy=True)
    monkeypatch.setattr(test_service_measure, "RequestMonitoring", lambda: monitoring)
    store = Store(has_known_metrics=False)
    await store.wait(601)
    store.impair("api:2", {"error_ratio": 0.8})
    store.api.roll_out(tag="2")
    await store.wait(bad_seconds)
    store.impair("api:2", {})
    await store.wait(160 - bad_seconds)
    assert (store.tag, len(store.system.incidents())) == (tag, 1), store.fixing.status.message
