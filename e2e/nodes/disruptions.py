"""The disruptions that the operator must withstand during a drill."""

import asyncio

from e2e.harness.api import Json, deployment
from e2e.harness.commands import run
from e2e.harness.waiting import Failure, NotYet, meanwhile, wait_for
from e2e.nodes.drill import VERIFYING, Drill
from e2e.nodes.lab import OPERATOR_PODS, Lab
from e2e.trial.installation import MONITORING_NAMESPACE
from incident_commander.api.names import OPERATOR_NAMESPACE

_LONG_WINDOW_SECONDS = 180
"""The verification window for disruptions that replace pods one at a time."""
_DRAIN_SECONDS = 600
_HOOK_SECONDS = 300
_RETRANSMISSION_SECONDS = 30


async def leave_undisturbed(_lab: Lab, drill: Drill) -> None:
    await drill.prepare()
    await drill.break_remaining()
    await drill.respond()


async def lose_node(lab: Lab, drill: Drill, *, component: str) -> None:
    """Power off the node of the component's leader, until every outage has a fix or page and one has its verdict."""
    leader = await _prepare_against_leader(lab, drill, component)
    node = leader["spec"]["nodeName"]
    drill.notes.append(f"lost pods: {', '.join(await lab.list_operator_pods(node))}")
    async with lab.nodes.power_off(node):
        await drill.respond()
        await drill.wait_for_verdicts([VERIFYING])


async def cut_off_executor(lab: Lab, drill: Drill) -> None:
    """Cut the leading executor off from the API server, and reconnect it after its successor has acted."""
    leader = await _prepare_against_leader(lab, drill, "executor")
    async with lab.nodes.cut_off_api_server(leader):
        await drill.respond()
        if (await lab.find_leader("executor"))["metadata"]["name"] == leader["metadata"]["name"]:
            drill.notes.append("no standby took over")
    await asyncio.sleep(_RETRANSMISSION_SECONDS)


async def drain_nodes(lab: Lab, drill: Drill) -> None:
    """Evict the operator's pods from each node in turn, beginning with that of the leading executor."""
    await drill.prepare(_LONG_WINDOW_SECONDS)
    first = (await lab.find_leader("executor"))["spec"]["nodeName"]

    async def drain() -> None:
        for node in sorted(lab.nodes.names, key=lambda name: name != first):
            started = lab.log.elapsed()
            flags = (f"--pod-selector={OPERATOR_PODS}", "--delete-emptydir-data", f"--timeout={_DRAIN_SECONDS}s")
            await run("kubectl", "drain", node, *flags, seconds=_DRAIN_SECONDS + 30)
            await lab.nodes.uncordon()
            drill.notes.append(f"drained {node} in {lab.log.elapsed() - started:.0f} s")
            lab.log(drill.notes[-1])

    await drill.break_remaining()
    async with meanwhile(drain()) as draining:
        await drill.respond()
        await draining


async def restart_api_server(lab: Lab, drill: Drill) -> None:
    await _restart(lab, drill, "kube-system", "component=kube-apiserver")


async def restart_prometheus(lab: Lab, drill: Drill) -> None:
    await _restart(lab, drill, MONITORING_NAMESPACE, "app.kubernetes.io/name=prometheus")


async def upgrade(lab: Lab, drill: Drill) -> None:
    """Upgrade with Helm, and continue the drill once it replaces pods."""
    await drill.prepare(_LONG_WINDOW_SECONDS)
    path = deployment(OPERATOR_NAMESPACE, "executor")
    generation = (await lab.api.get(path))["metadata"]["generation"]

    async def apply_change() -> None:
        started = lab.log.elapsed()
        await lab.releases.upgrade()
        drill.notes.append(f"Helm finished after {lab.log.elapsed() - started:.0f} s")

    async with meanwhile(apply_change()) as changing:

        async def poll() -> None:
            if not changing.done() and (await lab.api.get(path))["metadata"]["generation"] == generation:
                raise NotYet("the executor is unchanged")

        await wait_for("Helm to replace pods", poll, seconds=_HOOK_SECONDS, say=lab.log)
        await drill.break_remaining()
        await drill.respond()
        await changing


async def roll_back(lab: Lab, drill: Drill) -> None:
    """Roll back without open Incidents, as the manual requires, and run the drill on what the newer version left."""
    await lab.releases.roll_back()
    await lab.settle()
    await leave_undisturbed(lab, drill)


async def _prepare_against_leader(lab: Lab, drill: Drill, component: str) -> Json:
    """Start all outages, and return the component's leading pod, which is on a worker."""
    await lab.move_leader_to_worker(component)
    await drill.prepare()
    await drill.break_remaining()
    leader = await lab.find_leader(component)
    if leader["spec"]["nodeName"] not in lab.nodes.workers:
        raise Failure(f"the Lease of {component} moved to the control plane before the disruption; run the case again")
    return leader


async def _restart(lab: Lab, drill: Drill, namespace: str, selector: str) -> None:
    await drill.prepare()
    await drill.break_remaining()
    started = lab.log.elapsed()
    await lab.nodes.restart_container(namespace, selector)
    drill.notes.append(f"ready again after {lab.log.elapsed() - started:.0f} s")
    await drill.respond()
