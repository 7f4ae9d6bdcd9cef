"""Installs and removes the monitoring stack, the chart and the shop. The same code runs on every cluster."""

from collections.abc import Sequence
from pathlib import Path

from e2e.cluster.parts.layout import MANIFESTS
from e2e.harness import chart
from e2e.harness.api import Api, Json, path_of
from e2e.harness.cluster import MONITORING
from e2e.harness.commands import run
from e2e.harness.manifests import ROOT, read
from e2e.harness.suite import delete_leftovers
from e2e.harness.waiting import Failure, NotYet, Teller, wait_for
from e2e.trial import images
from incident_commander.api.names import GROUP, OPERATOR_NAMESPACE
from incident_commander.api.presets import Preset, build_policy

SHOP, MONITORING_NAMESPACE = "shop", "monitoring"
LABEL = "incidentcommander.io/trial"
_HERE = Path(__file__).parent
_OPERATOR = f"/api/v1/namespaces/{OPERATOR_NAMESPACE}"
_CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_START_SECONDS = 600
"""Includes image pulls."""
_DELETE_SECONDS = 240


def read_config() -> dict[str, str]:
    """Return the monitoring stack's configuration files by name."""
    rules = {f"{file.stem}.rules.yml": file.read_text() for file in MONITORING.glob("prometheus-rules/*.yaml")}
    return rules | {file.name: file.read_text() for file in _HERE.glob("config/*.yml")}


def read_manifest(name: str) -> list[Json]:
    variables = {
        "PROMETHEUS": images.PROMETHEUS,
        "ALERTMANAGER": images.ALERTMANAGER,
        "GRAFANA": images.GRAFANA,
        "SHOP": images.HEALTHY_SHOP,
    }
    return read(_HERE / "manifests" / f"{name}.yaml", variables)


def build_monitoring() -> list[Json]:
    """Return the manifests of Prometheus, Alertmanager and kube-state-metrics."""
    # Sharing the local cluster's manifest gives the scenarios the same series everywhere.
    exporter = read(MANIFESTS / "kube-state-metrics.yaml")
    (pod,) = (document["spec"]["template"]["spec"] for document in exporter if document["kind"] == "Deployment")
    del pod["nodeSelector"]
    pod["containers"][0]["image"] = images.KUBE_STATE_METRICS
    metadata = {"name": "config", "namespace": MONITORING_NAMESPACE}
    config = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": read_config()}
    return [*exporter, config, *read_manifest("monitoring")]


def list_settings() -> list[str]:
    """Return the trial's chart values, for Helm's ``--set``."""
    repository, _, tag = images.OPERATOR.rpartition(":")
    return [
        f"image.repository={repository}",
        f"image.tag={tag}",
        "gateway.replicas=1",
        "console.enabled=true",
        f"notifications.alertmanagerUrl=http://alertmanager.{MONITORING_NAMESPACE}:9093",
        "grafanaDashboard.enabled=true",
        f"grafanaDashboard.namespace={MONITORING_NAMESPACE}",
    ]


def build_shop_policy() -> Json:
    """Return the policy of the preset ``auto``, limited to rollbacks and with shorter waits."""
    policy = build_policy(Preset.AUTO, SHOP, [SHOP])
    policy["spec"] |= {
        "actions": ["RollbackRollout"],
        # The first outage is left to an alert rule. The tutorial then turns the detector on, to show both.
        "detection": "Alerts",
        "releaseGraceSeconds": 0,
        "limits": {"cooldownSeconds": 0, "maxPerHour": 100},
        "verification": {"windowSeconds": 90, "settleSeconds": 15, "pollSeconds": 5},
    }
    return policy


async def require_no_conflicts(api: Api) -> None:
    """Raise ``Failure`` if the trial would overwrite anything that it did not create."""
    ownership = await _read_ownership(api)
    conflicts = [path for path, is_ours in ownership.items() if not is_ours]
    if _OPERATOR not in ownership:
        conflicts += [path for path in _list_crds() if await api.find(path)][:1]
    if conflicts:
        names = ", ".join("/".join(path.split("/")[-2:]) for path in conflicts)
        raise Failure(f"the cluster already has {names}; nothing was changed. Use an empty, disposable cluster")


async def install_monitoring(api: Api, say: Teller) -> None:
    await deploy(api, build_monitoring(), say)


async def install_grafana(api: Api, say: Teller) -> None:
    await deploy(api, read_manifest("grafana"), say)


async def install_shop(api: Api, say: Teller) -> None:
    await deploy(api, read_manifest("shop"), say)


async def install_operator(api: Api, say: Teller) -> None:
    """Install the chart and the shop's policy."""
    await deploy(api, read_manifest("operator"), say)
    try:
        await chart.install(say, settings=list_settings())
    except Failure as error:
        pods = await run("kubectl", "get", "pods", f"--namespace={OPERATOR_NAMESPACE}", check=False)
        raise Failure(f"{error}\n{pods.said}") from error
    await deploy(api, [build_shop_policy()], say)


async def is_installed(api: Api) -> bool:
    return any((await _read_ownership(api)).values())


async def uninstall(api: Api, say: Teller) -> None:
    """Remove only what the trial created."""
    ours = [path for path, is_ours in (await _read_ownership(api)).items() if is_ours]
    if _OPERATOR in ours:
        if all([await api.find(path) for path in _list_crds()]):
            await delete_leftovers(api, say)
        await chart.remove_release(api, say)
        await _delete(api, _list_crds(), say)
    await _delete(api, ours, say)


async def _read_ownership(api: Api) -> dict[str, bool]:
    """Map each of the trial's cluster-scoped objects that exists to whether the trial created it."""
    documents = [*build_monitoring(), *read_manifest("operator"), *read_manifest("shop")]
    paths = [path_of(document) for document in documents if "namespace" not in document["metadata"]]
    return {path: LABEL in live["metadata"].get("labels", {}) for path in paths if (live := await api.find(path))}


def _list_crds() -> list[str]:
    return [f"{_CRDS}/{file.stem}.{GROUP}" for file in sorted(ROOT.glob("crds/*.yaml"))]


async def deploy(api: Api, documents: Sequence[Json], say: Teller) -> None:
    """Label and apply the manifests, and wait for their Deployments."""
    for document in documents:
        document["metadata"].setdefault("labels", {})[LABEL] = "true"
    await api.apply(documents)
    await wait_for_rollouts(api, [path_of(document) for document in documents if document["kind"] == "Deployment"], say)


async def wait_for_rollouts(api: Api, paths: Sequence[str], say: Teller) -> None:
    """Wait until the Deployments at these API paths are up to date and available."""

    async def poll() -> None:
        for path in paths:
            await _require_rolled_out(api, await api.get(path))

    await wait_for("pods", poll, seconds=_START_SECONDS, say=say)


async def _require_rolled_out(api: Api, deployment: Json) -> None:
    metadata, status = deployment["metadata"], deployment.get("status", {})
    counts = {status.get(key) for key in ("replicas", "updatedReplicas", "availableReplicas")}
    if status.get("observedGeneration") == metadata["generation"] and counts == {deployment["spec"]["replicas"]}:
        return
    selector = ",".join(f"{key}={value}" for key, value in deployment["spec"]["selector"]["matchLabels"].items())
    reasons = (
        waiting.get("message") or waiting.get("reason")
        for pod in await api.items(f"/api/v1/namespaces/{metadata['namespace']}/pods", labelSelector=selector)
        for container in pod["status"].get("containerStatuses", [])
        if (waiting := container["state"].get("waiting"))
    )
    raise NotYet(f"{metadata['namespace']}/{metadata['name']}: {next(reasons, 'not ready')}")


async def _delete(api: Api, paths: Sequence[str], say: Teller) -> None:
    for path in paths:
        await api.delete(path)

    async def poll() -> None:
        if remaining := [path.rpartition("/")[2] for path in paths if await api.find(path)]:
            raise NotYet(", ".join(remaining))

    await wait_for("deletion", poll, seconds=_DELETE_SECONDS, say=say)
