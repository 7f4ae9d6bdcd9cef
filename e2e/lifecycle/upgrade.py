"""Upgrades from an earlier commit with open Incidents: one that is rolled back, and one that succeeds."""

import asyncio
import json
import shutil
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import yaml

from charts.helm import CHART
from e2e.cluster.parts import images
from e2e.harness import chart, image
from e2e.harness.api import INCIDENTS, Json
from e2e.harness.cluster import take_possession
from e2e.harness.commands import run
from e2e.harness.manifests import ROOT
from e2e.harness.operator import PROGRAMS
from e2e.harness.waiting import NotYet, wait_for
from e2e.lifecycle.context import SETTINGS, STATE, Context
from e2e.lifecycle.outage import AWAITING, FINISHED, VERIFYING
from e2e.lifecycle.recovery import check_audit_trail, check_stored_state
from incident_commander.api.names import OPERATOR_NAMESPACE
from release.source import export_commit

PREVIOUS_COMMIT = "7f3ce110"
_REPOSITORY, _, _TAG = chart.IMAGE.rpartition(":")
_PREVIOUS_TAG = f"{_TAG}-previous"
_PREVIOUS_IMAGE = f"{_REPOSITORY}:{_PREVIOUS_TAG}"


async def build_images(context: Context) -> None:
    """Build the previous and the current image, and check the current one's contents."""
    with export_commit(PREVIOUS_COMMIT) as source:
        await asyncio.to_thread(images.build, source.folder, None, _PREVIOUS_IMAGE)
    await asyncio.to_thread(images.build, ROOT, None, chart.IMAGE)
    built = await image.examine(chart.IMAGE)
    context.check(not built.faults(), f"the image is valid and adds {built.added / 1e6:.0f} MB", built.faults())


async def install_previous(context: Context) -> None:
    """Install the previous version, finish one Incident and leave another awaiting approval."""
    await take_possession(context.api, OPERATOR_NAMESPACE, context.log)
    await chart.make_room(context.api, context.log)
    await take_possession(context.api, OPERATOR_NAMESPACE, context.log)
    shutil.rmtree(STATE, ignore_errors=True)
    await context.create_audit_volume()
    await context.load_image(_PREVIOUS_IMAGE)
    with export_commit(PREVIOUS_COMMIT) as source:
        await chart.install(
            context.log, source.folder / "charts" / CHART.name, [*SETTINGS, f"image.tag={_PREVIOUS_TAG}"]
        )
    context.check(not await _has_current_crds(), "the previous version has older CRDs")
    await asyncio.gather(FINISHED.start(context), AWAITING.start(context), context.load_image(chart.IMAGE))
    await AWAITING.wait_for_phase(context, "AwaitingApproval")
    await context.wait_for_audit_record(await FINISHED.check_remediated(context))


async def check_rollback(context: Context) -> None:
    """Check that the documented upgrade rolls back if the new executor cannot start."""
    keys, runbooks = await context.read_keys(), await context.read_specs("runbooks")
    too_little = {"memory": "24Mi"}
    await _write_values(context, {"executor": {"resources": {"requests": too_little, "limits": too_little}}})
    async with _require_approval(context):
        output = await context.docs.run_failing_upgrade()
    context.check("rolled back" in output and "executor" in output, "Helm reports the executor and rolls back", output)
    statuses = [revision["status"] for revision in json.loads(await context.run_helm("history", "--output=json"))]
    context.check(statuses[-2:] == ["failed", "deployed"], "the history shows the failure and the rollback", statuses)
    await _wait_for_pods(context, _PREVIOUS_IMAGE)
    context.check(await context.read_keys() == keys, "the rollback keeps every key")
    context.check(await context.read_specs("runbooks") == runbooks, "the previous Runbooks are restored")
    context.check(await _has_current_crds(), "the CRDs stay at the newer version")
    await AWAITING.wait_for_phase(context, "AwaitingApproval")


async def check_upgrade(context: Context) -> None:
    """Upgrade with Incidents in AwaitingApproval and Verifying, and check that their plans are unchanged."""
    await VERIFYING.start(context)
    phases = {FINISHED: "Resolved", AWAITING: "AwaitingApproval", VERIFYING: "Verifying"}
    before = {outage: await outage.wait_for_phase(context, phase) for outage, phase in phases.items()}
    keys = await context.read_keys()
    await _write_values(context, {})
    async with _require_approval(context):
        await context.docs.paste("chart-preset")
        await context.docs.paste("chart-upgrade")
    await _wait_for_pods(context, chart.IMAGE)
    for outage, phase in phases.items():
        status = (await outage.read_incident(context))["status"]
        context.check(status["phase"] == phase, f"{outage.namespace} is still {phase}", status.get("message"))
        context.check(status["plan"] == before[outage]["status"]["plan"], "its plan is unchanged", status["plan"])
    finished = await FINISHED.read_incident(context)
    is_unchanged = all(finished[part] == before[FINISHED][part] for part in ("spec", "status"))
    context.check(is_unchanged, "the finished Incident is unchanged", finished["status"])
    context.check(await context.read_keys() == keys, "the upgrade keeps every key")
    context.check(await _has_current_crds(), "the CRDs are up to date")
    await context.check_release()


async def check_incidents_resume(context: Context) -> None:
    """Check that the current version finishes the previous version's Incidents."""
    await AWAITING.run_cli(context, "approve", "--yes")
    for outage in (AWAITING, VERIFYING):
        await context.wait_for_audit_record(await outage.check_remediated(context))


async def check_history(context: Context) -> None:
    """Check that the current version reads and undoes the previous version's work."""
    await check_stored_state(context)
    await check_audit_trail(context)
    await FINISHED.run_cli(context, "undo", "--yes")
    undone = await FINISHED.wait_for_phase(context, "Closed")
    outcome = undone["status"]["outcome"]
    context.check(outcome == "RolledBack", "a fix by the previous version can be undone", outcome)
    await context.wait_for_audit_record(undone)


@asynccontextmanager
async def _require_approval(context: Context) -> AsyncIterator[None]:
    """Put the policies in mode Auto into mode Approve meanwhile, as an upgrade that turns detection on requires."""
    policies = f"{INCIDENTS}/remediationpolicies"
    names = [p["metadata"]["name"] for p in await context.api.items(policies) if p["spec"]["mode"] == "Auto"]
    for name in names:
        await context.api.merge(f"{policies}/{name}", {"spec": {"mode": "Approve"}})
    yield
    for name in names:
        await context.api.merge(f"{policies}/{name}", {"spec": {"mode": "Auto"}})


async def _write_values(context: Context, overrides: Json) -> None:
    """Export the release's values as documented, then select the current image."""
    await context.docs.paste("chart-values")
    path = context.checkout / "values.yaml"
    values = yaml.safe_load(path.read_text())
    values["image"]["tag"] = _TAG
    path.write_text(yaml.safe_dump(values | overrides))


async def _has_current_crds() -> bool:
    return (await run(str(PROGRAMS / "incident-commander"), "crds", "check", check=False)).code == 0


async def _wait_for_pods(context: Context, expected_image: str) -> None:
    async def poll() -> None:
        pods = await context.api.items(f"/api/v1/namespaces/{OPERATOR_NAMESPACE}/pods")
        if others := [
            pod["metadata"]["name"] for pod in pods if pod["spec"]["containers"][0]["image"] != expected_image
        ]:
            raise NotYet(", ".join(others))

    await wait_for(f"every pod to run {expected_image}", poll, seconds=120, say=context.log)
    await chart.Release(context.api).start(context.log)
