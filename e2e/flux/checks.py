"""The life of a release that Flux manages: installation, upgrade, drift correction and removal."""

import yaml

from e2e.flux.release import FluxRelease
from e2e.flux.sources import Source
from e2e.harness import chart
from e2e.harness.api import INCIDENTS, Json, deployment, path_of
from e2e.harness.cluster import MARK, take_possession
from e2e.harness.commands import run
from e2e.harness.manifests import ROOT, read, read_folder
from e2e.harness.waiting import NotYet, wait_for
from e2e.lifecycle.context import Context
from e2e.lifecycle.installation import wait_for_deletion, wait_for_uninstall
from e2e.lifecycle.outage import Outage
from incident_commander.api.names import OPERATOR_NAMESPACE, ROLES

_OUTAGE = Outage("e2e-flux", mode="Approve")
_NAMESPACE = f"/api/v1/namespaces/{OPERATOR_NAMESPACE}"
_CRD_ANNOTATIONS = {"example.com/revision": "second"}


async def check_lifecycle(context: Context, source: Source) -> None:
    """Run every check. One Incident awaits approval across the upgrade, and is fixed under drift correction."""
    release = FluxRelease(context, source)
    await _remove_earlier_run(context, release)
    await _check_install(context, source, release)
    await _OUTAGE.start(context)
    await _check_upgrade(context, source, release)
    await _check_no_drift(context, release)
    await _check_drift_correction(context, release)
    await _check_uninstall(context, release)
    await _delete_retained_objects(context)


async def _check_install(context: Context, source: Source, release: FluxRelease) -> None:
    version = await source.publish()
    await release.create()
    await _mark_namespace(context)
    await release.wait_for_version(version)
    await _check_pods(context, version)
    await context.run_cli("crds", "check")
    context.log("✓ every CRD is installed")
    shipped = {runbook["metadata"]["name"] for runbook in read_folder(ROOT / "runbooks")}
    installed = (await context.read_specs("runbooks")).keys()
    context.check(installed == shipped, f"all {len(shipped)} Runbooks are installed", installed ^ shipped)
    agents = (await context.read_keys())["public"]
    context.check(agents.keys() == set(ROLES), "the six Agents have their keys", sorted(agents))


async def _check_upgrade(context: Context, source: Source, release: FluxRelease) -> None:
    before, keys = await _OUTAGE.wait_for_phase(context, "AwaitingApproval"), await context.read_keys()
    crd = _annotate_crd(source)
    version = await source.publish()
    await release.fetch_source()
    status = await release.wait_for_version(version)
    context.check(status["history"][0]["version"] == 2, "the new revision is one upgrade", status["history"])
    await _check_pods(context, version)
    annotations = (await context.api.get(path_of(crd)))["metadata"].get("annotations")
    context.check(annotations == _CRD_ANNOTATIONS, "Flux upgrades the CRDs", annotations)
    context.check(await context.read_keys() == keys, "the upgrade keeps every key")
    after = await _OUTAGE.wait_for_phase(context, "AwaitingApproval")
    context.check(after["status"]["plan"] == before["status"]["plan"], "the open Incident keeps its plan", after)


async def _check_no_drift(context: Context, release: FluxRelease) -> None:
    await release.enable_drift_correction()
    await release.reconcile()
    await _OUTAGE.run_cli(context, "approve", "--yes")
    await _OUTAGE.check_remediated(context)
    status = await release.reconcile()
    drifted = [condition["status"] for condition in status["conditions"] if condition["type"] == "Drifted"]
    events = await release.list_drift_events()
    context.check(drifted == ["False"] and not events, "the operator's work causes no drift", (drifted, events))
    context.check(status["history"][0]["version"] == 2, "Flux makes no further release", status["history"])


async def _check_drift_correction(context: Context, release: FluxRelease) -> None:
    runbook = f"{INCIDENTS}/runbooks/rollback-bad-rollout"
    await run("kubectl", "scale", "deployment/executor", f"--namespace={OPERATOR_NAMESPACE}", "--replicas=0")
    await context.api.delete(runbook)
    await release.reconcile()
    context.check(await context.api.find(runbook) is not None, "Flux restores a deleted Runbook")
    context.check(bool(await release.list_drift_events()), "Flux reports that drift")
    replicas = (await context.api.get(deployment(OPERATOR_NAMESPACE, "executor")))["spec"]["replicas"]
    context.check(replicas == 0, "an executor that was scaled to zero stays stopped", replicas)


async def _check_uninstall(context: Context, release: FluxRelease) -> None:
    keys = await context.read_keys()
    await release.delete()
    await wait_for_uninstall(context)
    records = await context.api.items(f"{_NAMESPACE}/secrets", labelSelector="owner=helm")
    context.check(not records, "the release, its hooks and Flux's objects are gone", len(records))
    context.check(await context.read_keys() == keys, "the keys are kept")
    await _OUTAGE.wait_for_phase(context, "Resolved")
    context.log("✓ the Incident is kept")


async def _check_pods(context: Context, version: str) -> None:
    await chart.Release(context.api).start(context.log)
    pods = [pod["metadata"] for pod in await context.api.items(f"{_NAMESPACE}/pods")]
    labels = {pod["labels"]["helm.sh/chart"] for pod in pods if "deletionTimestamp" not in pod}
    expected = f"{chart.RELEASE}-{version.replace('+', '_')}"
    context.check(labels == {expected}, f"the HelmRelease is Ready, and every pod is from chart {version}", labels)


def _annotate_crd(source: Source) -> Json:
    """Change a CRD's metadata in the working copy. The setup hook writes only the spec, so Flux must apply this."""
    path = source.chart / "crds" / "incidents.yaml"
    (crd,) = read(path)
    crd["metadata"]["annotations"] = _CRD_ANNOTATIONS
    path.write_text(yaml.safe_dump(crd))
    return crd


async def _mark_namespace(context: Context) -> None:
    """Wait for Flux to create the namespace, and label it so that a later run may delete it."""

    async def poll() -> None:
        if await context.api.find(_NAMESPACE) is None:
            raise NotYet("it does not exist; see out/e2e/logs/")

    await wait_for("Flux to create the namespace", poll, seconds=120, say=context.log)
    await context.api.merge(_NAMESPACE, {"metadata": {"labels": MARK}})


async def _remove_earlier_run(context: Context, release: FluxRelease) -> None:
    await take_possession(context.api, OPERATOR_NAMESPACE, context.log)
    await release.delete()
    await chart.make_room(context.api, context.log)
    await _delete_retained_objects(context)


async def _delete_retained_objects(context: Context) -> None:
    """Delete what an uninstall keeps. A leftover finalizer would block this."""
    await run("kubectl", "delete", "--ignore-not-found", f"--filename={ROOT / 'crds'}", seconds=120)
    namespaces = (OPERATOR_NAMESPACE, _OUTAGE.namespace)
    for namespace in namespaces:
        await context.api.delete(f"/api/v1/namespaces/{namespace}")
    await wait_for_deletion(context, *namespaces)
