"""An alert without workload labels is traced through its expression, within its namespace."""

import pytest

from incident_commander._reporting.reports.surroundings import select_plot_queries
from incident_commander._reporting.views.detail import build_detail
from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.policy import Mode
from incident_rehearsal._campaign.invariants.writes import list_foreign_writes
from incident_rehearsal._simulator.behaviour import Behaviour, Context
from incident_rehearsal._simulator.prometheus.rules import Rule
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

METRICS = {"web": {"backlog": 70, "carts": 5}, "worker": {"backlog": 7}, "ledger": {"balance": 987654}}


def behave(context: Context) -> Behaviour:
    if context.tag == "bad":
        return Behaviour(exit_after=1.0)
    return Behaviour(metrics={name: lambda _, n=n: n for name, n in METRICS[context.container].items()})


async def fire(expression: str, *, bad_release: bool = False) -> tuple[Incident, int]:
    """Return the finished Incident and the number of writes to workloads."""
    world = World(1, rules=[Rule("Zebra", expression)])
    system = RehearsedSystem(world, policies=[build_policy(Mode.AUTO)])
    world.add_node("node-1")
    for namespace in ("shop", "bank"):
        world.add_namespace(namespace, managed=True, rollback="safe")
    services = [
        Service(world, "bank" if name == "ledger" else "shop", name, behave, ("1", "bad"), 1) for name in METRICS
    ]
    for service in services:
        service.deploy()
    warning = {
        "metadata": {"name": "warning"},
        "involvedObject": {"apiVersion": "v1", "kind": "Node", "name": "node-1"},
        "type": "Warning",
        "reason": "VendorCheck",
        "message": "firmware check failed: unsupported version",
    }
    world.apply(kinds.EVENT, "default", warning)
    if bad_release:
        await system.engine.run(seconds=700)
        services[0].roll_out(tag="bad")
    assert await system.engine.run(seconds=1500, until=lambda: any(i.status.phase.terminal for i in system.incidents()))
    return system.incidents()[0], len(list_foreign_writes(system))


@pytest.mark.parametrize(
    ("expression", "target", "expected"),
    [
        ('sum(kube_deployment_spec_replicas{namespace="shop",deployment="web"}) > 0', "Deployment/web", "value is 1"),
        ("sum by (namespace) (carts) > 1", "", "Deployment/shop/web: "),
        ('sum(backlog{namespace="shop"}) > 1', "", "has 70 of 77; the alert's series come from Deployment/shop/web, "),
    ],
)
async def test_the_target_and_series_are_shown(expression: str, target: str, expected: str) -> None:
    incident, writes = await fire(expression)
    assert (incident.metadata.namespace, incident.status.target, writes) == ("shop", target, 0)
    assert expected in incident.status.message
    assert incident.status.final_check is None or incident.status.final_check.result != "Healthy"
    assert "firmware" not in str(incident.status)
    (plot,) = (query.promql for query, cited in select_plot_queries(incident) if cited)
    assert 'namespace="shop"' in plot
    assert ">" not in plot


@pytest.mark.parametrize(
    "expression",
    ['sum by (namespace) (carts) * 0 + on () group_left sum(balance{namespace="bank"}) > 1', "sum(balance) > 1"],
)
async def test_values_of_other_namespaces_are_not_read(expression: str) -> None:
    incident, _ = await fire(expression)
    assert "987654" not in str(incident.status.hypotheses)
    assert "ledger" not in str(build_detail(incident))
    assert ("Deployment/bank/ledger" in incident.status.message) == (incident.metadata.namespace != "shop")


@pytest.mark.parametrize(("workloads", "expected_writes"), [(["web"], 1), (["web", "worker"], 0)])
async def test_only_an_unambiguous_target_is_remediated(workloads: list[str], expected_writes: int) -> None:
    gauges = (
        f'sum(kube_pod_container_status_restarts_total{{namespace="shop",container="{name}"}})' for name in workloads
    )
    incident, writes = await fire(f"{' + '.join(gauges)} > 1", bad_release=True)
    assert (incident.status.cause, min(writes, 1)) == ("CrashAfterRollout", expected_writes)
