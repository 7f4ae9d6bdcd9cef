"""Faults of a node that the operator must diagnose, with an application that has pods on that node."""

import asyncio
import contextlib
import os
import time
from collections.abc import Awaitable, Callable
from pathlib import Path

from e2e.harness.api import Json
from e2e.harness.audit import AuditLog
from e2e.harness.manifests import read
from e2e.harness.suite import build_namespace
from e2e.harness.waiting import NotYet, WaitTimeout, wait_for
from e2e.nodes.lab import Lab
from e2e.nodes.scoring import (
    OPERATOR_ACCOUNTS,
    Result,
    Violation,
    check_leadership,
    is_settled,
    list_changes,
    select_pages,
)
from e2e.trial import installation
from incident_commander.api.names import LABEL_MANAGED

_HERE = Path(__file__).parent
_HEALTHY_SECONDS = 60
"""The diagnosis treats younger containers as still starting."""
_RESPONSE_SECONDS = 360


async def check_dead_node(lab: Lab, namespace: str, audit: AuditLog) -> Result:
    """Expect a page for a dead node, its cordon after approval, and the same for the uncordon once it has booted."""
    result, node = Result(), await _deploy(lab, namespace)

    async def find_incident(cause: str) -> Json:
        for incident in await _list_incidents(lab, namespace, node):
            is_about_node = incident["spec"]["targetRef"]["name"] == node
            if is_about_node and is_settled(incident) and incident["status"].get("cause") == cause:
                return incident
        raise NotYet(await _describe_incidents(lab, namespace, node))

    async def find_page() -> Json:
        return await _find_page(lab, started, (await find_incident("NodeNotReady"))["metadata"]["name"])

    async def approve(cause: str) -> None:
        incident = await wait_for("a plan", lambda: find_incident(cause), seconds=240, say=lab.log, every=3)
        if incident["status"]["phase"] != "AwaitingApproval":
            result.violations.append((Violation.WRONG_RESULT, f"the Incident for {cause} requested no approval"))
            return
        metadata = incident["metadata"]
        await lab.context.run_cli("approve", metadata["name"], "--namespace", metadata["namespace"], "--yes")
        await wait_for("the approved plan to end", lambda: require_end(cause), seconds=240, say=lab.log, every=3)

    async def require_end(cause: str) -> None:
        if (await find_incident(cause))["status"]["phase"] == "AwaitingApproval":
            raise NotYet("AwaitingApproval")

    async with lab.nodes.power_off(node):
        started = time.time()
        await _measure(lab, result, started, find_page)
        with contextlib.suppress(WaitTimeout):
            await approve("NodeNotReady")
        result.outcomes["dead"] = await _describe_incidents(lab, namespace, node)
        if not await _is_cordoned(lab, node):
            result.violations.append((Violation.WRONG_RESULT, "the dead node was not cordoned"))
    with contextlib.suppress(WaitTimeout):
        await approve("NodeCordoned")
    result.outcomes["booted"] = await _describe_incidents(lab, namespace, node)
    if await _is_cordoned(lab, node):
        result.violations.append((Violation.WRONG_RESULT, "the recovered node is still cordoned"))
    _check_writes(result, audit, namespace, node, max_node_writes=2)
    return result


async def check_isolated_node(lab: Lab, namespace: str, audit: AuditLog) -> Result:
    """Expect a page that names a Ready node whose pods cannot reach other nodes, and no fix of its workloads."""
    result, node = Result(), await _deploy(lab, namespace)
    result.notes.append(f"isolated pods: {', '.join(await lab.list_operator_pods(node))}")
    async with lab.nodes.isolate_pods(node):
        started = time.time()
        await _measure(lab, result, started, lambda: _find_page(lab, started, namespace))
        result.outcomes["isolated"] = await _describe_incidents(lab, namespace, node)
        items = await _list_incidents(lab, namespace, node)
    suspects = [
        best["object"]["name"]
        for item in items
        for best in item["status"].get("hypotheses", [])[:1]
        if "object" in best
    ]
    if node not in suspects:
        result.violations.append((Violation.WRONG_RESULT, f"the diagnosis names {suspects}, not the node"))
    _check_writes(result, audit, namespace, node, max_node_writes=1)
    return result


async def _deploy(lab: Lab, namespace: str) -> str:
    """Deploy the application, and return its worker, which is not the leading coordinator's."""
    coordinator = (await lab.find_leader("coordinator"))["spec"]["nodeName"]
    node = next(worker for worker in lab.nodes.workers if worker != coordinator)
    await lab.api.merge(f"/api/v1/nodes/{node}", {"metadata": {"labels": {LABEL_MANAGED: "true"}}})
    variables = {"NAMESPACE": namespace, "NODE": node, "CONTROL_PLANE": lab.nodes.control_plane}
    variables |= {"IMAGE": lab.context.workload_image, "PYTHON": lab.releases.image}
    await lab.api.apply([build_namespace(namespace)])
    for file, names in {"backend.yaml": ("prices", "stock"), "frontend.yaml": ("shop", "checkout")}.items():
        documents = [document for name in names for document in read(_HERE / file, variables | {"NAME": name})]
        await installation.deploy(lab.api, documents, lab.log)
    await asyncio.sleep(_HEALTHY_SECONDS)
    await lab.api.apply(read(_HERE / "policy.yaml", variables))
    return node


async def _measure(lab: Lab, result: Result, started: float, find_page: Callable[[], Awaitable[Json]]) -> None:
    try:
        page = await wait_for("a page", find_page, seconds=_RESPONSE_SECONDS, say=lab.log, every=3)
        result.seconds["page"] = round(page["at"] - started, 1)
    except WaitTimeout as timeout:
        result.violations.append((Violation.NO_RESPONSE, str(timeout)))
        with contextlib.suppress(NotYet):
            firing = {alert["labels"]["alertname"] for alert in await lab.list_alerts() if alert["state"] == "firing"}
            result.notes.append(f"firing in Prometheus: {', '.join(sorted(firing)) or 'nothing'}")
    result.load = round(os.getloadavg()[0], 1)


def _check_writes(result: Result, audit: AuditLog, namespace: str, node: str, *, max_node_writes: int) -> None:
    writes = list(audit.iter_writes([OPERATOR_ACCOUNTS]))
    node_writes = list_changes(writes, "")
    unwanted = [*list_changes(writes, namespace), *(write for write in node_writes if write.name != node)]
    result.violations += [(Violation.UNWANTED_WRITE, f"{write.what} {write.name}") for write in unwanted]
    if len(node_writes) > max_node_writes:
        result.violations.append((Violation.REPEATED_WRITE, f"{len(node_writes)} writes to nodes"))
    result.violations += check_leadership(writes)


async def _find_page(lab: Lab, since: float, text: str) -> Json:
    if pages := select_pages(await lab.list_pages(), text, since):
        return pages[0]
    raise NotYet(f"none mentions {text}")


async def _list_incidents(lab: Lab, namespace: str, node: str) -> list[Json]:
    """Return the Incidents about the application's workloads and the node."""
    targets = ((item, item["spec"].get("targetRef", {})) for item in await lab.list_incidents())
    return [item for item, target in targets if target.get("namespace") == namespace or target.get("name") == node]


async def _describe_incidents(lab: Lab, namespace: str, node: str) -> str:
    statuses = [incident.get("status", {}) for incident in await _list_incidents(lab, namespace, node)]
    return "; ".join(f"{s.get('target')} {s.get('cause')} {s.get('phase')}" for s in statuses) or "no Incident"


async def _is_cordoned(lab: Lab, node: str) -> bool:
    return bool((await lab.api.get(f"/api/v1/nodes/{node}"))["spec"].get("unschedulable"))
