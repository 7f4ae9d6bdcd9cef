"""Alerts are copied to a dependency's namespace once, for one hop, and only with the consent of both."""

import pytest

from incident_commander._facts.metrics.symptoms.tenancy import Tenant
from incident_commander.api import kinds
from incident_commander.api.forwarding import ACCEPT_ALERTS_FROM, FORWARD_ALERTS_TO, FORWARDED_FROM, FORWARDED_TO
from incident_commander.api.meta import format_time
from tests.unit.processes.gateway.harness import Bench, alert, post


def escalate(bench, service):
    top = {"cause": "Unknown", "confidence": 0, "summary": "s", "analyser": "a", "facts": {"remoteService": service}}
    bench.set_phase("Escalated", finishedAt=format_time(bench.clock.now()), hypotheses=[top])


async def reconcile(bench):
    await bench.app().state.gateway.forwarder.reconcile()


async def forward(to="*", accept="*", service="bank/ledger", age=0, **labels):
    bench = Bench()
    for name in ("web", "bank", "vault"):
        annotations = {FORWARD_ALERTS_TO: to, ACCEPT_ALERTS_FROM: accept}
        bench.api.create(kinds.NAMESPACE, None, {"metadata": {"name": name, "annotations": annotations}})
        bench.deployment("ledger", name)
        spec = {"selector": {"app": "ledger"}, "ports": [{"port": 80}]}
        bench.api.create(kinds.SERVICE, name, {"metadata": {"name": "ledger"}, "spec": spec})
    await post(bench.app(), alert(**{"namespace": "web", "app": "ledger"} | labels))
    escalate(bench, service)
    bench.clock.advance(age)
    await reconcile(bench)
    return bench


async def test_the_copy_is_linked_stored_once_and_resolved_with_the_original():
    bench = await forward(to="bank", accept="other, web")
    callee, caller = bench.incidents()
    assert str(callee.spec.target_ref) == "Deployment/bank/ledger"
    assert caller.metadata.annotations[FORWARDED_TO] == callee.key
    writes = bench.writes()
    await reconcile(bench)
    assert bench.writes() == writes
    await post(bench.app(), alert(resolved=True, namespace="web", app="ledger"))
    await reconcile(bench)
    assert [a.status for incident in bench.incidents() for a in incident.spec.alerts] == ["resolved"] * 2


@pytest.mark.parametrize(
    "options",
    [{"to": ""}, {"accept": "website"}, {"service": "bank/typo"}, {"service": "bank/../x"}, {"age": 3600}, {"app": ""}],
)
async def test_nothing_is_forwarded_without_consent_a_service_a_recent_diagnosis_and_a_target(options):
    assert len((await forward(**options)).incidents()) == 1


async def test_a_copy_is_not_forwarded_again():
    bench = await forward()
    escalate(bench, "vault/ledger")
    await reconcile(bench)
    assert [incident.metadata.namespace for incident in bench.incidents()] == ["bank", "web"]


async def test_only_a_consenting_callers_series_are_measured():
    bench = await forward()
    tenant = Tenant.of("bank", [], bench.api.list(kinds.NAMESPACE, None, None, None))
    (copy,) = bench.incidents("bank")[0].spec.alerts
    forged = copy.model_copy(update={"annotations": {FORWARDED_FROM: "shop/api"}})
    assert [tenant.for_alert(entry).namespace for entry in (copy, forged)] == ["web", "bank"]
