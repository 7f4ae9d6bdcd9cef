"""Runs Prometheus through the Prometheus Operator, and configures Alertmanager like kube-prometheus-stack."""

import asyncio
import json
from collections.abc import Sequence
from contextlib import AsyncExitStack
from dataclasses import replace
from pathlib import Path

import yaml

from e2e.cluster.parts import layout
from e2e.harness.api import Api, Json, path_of
from e2e.harness.commands import run
from e2e.harness.install import wait_until_established
from e2e.harness.manifests import ROOT, read
from e2e.harness.monitoring import Monitoring, of_local_cluster
from e2e.harness.processes import Program
from e2e.harness.waiting import Failure, NotYet, Teller, wait_for
from e2e.reference import builds
from e2e.reference.cases import HERE, Case
from tests.ports import free_port

CHART_RULES = ROOT / "charts" / "incident-commander" / "rules" / "workloads.yaml"
_FAST_FOR = "1m"
_CRDS = ("prometheuses", "prometheusrules", "servicemonitors", "podmonitors", "probes")


def load_rules(stock: Path | None, cases: Sequence[Case], *, fast: bool) -> list[Json]:
    """Return the rule groups of the ``stock`` folder, or else the chart's, followed by the applications' groups."""
    groups = _read_groups(sorted(stock.glob("*.y*ml")) if stock else [CHART_RULES])
    if not groups:
        raise Failure(f"{stock} has no alert rules; name a folder of PrometheusRule manifests or rule files")
    groups += _read_groups(sorted({case.folder / "rules.yaml" for case in cases}))
    if fast:
        for rule in (rule for group in groups for rule in group["rules"]):
            if str(rule.get("for", "")).endswith(("m", "h")):
                rule["for"] = _FAST_FOR
    return groups


def _read_groups(paths: Sequence[Path]) -> list[Json]:
    documents = [document for path in paths if path.exists() for document in read(path)]
    return [group for document in documents for group in document.get("spec", document).get("groups", [])]


async def start(
    stack: AsyncExitStack, api: Api, rules: list[Json], private: Path, logs: Path, say: Teller, cpu: str | None = None
) -> Monitoring:
    """Start the Prometheus Operator as a local process, and wait until its Prometheus pod scrapes the cluster."""
    await asyncio.to_thread(builds.load_monitoring_images)
    await _install_crds(stack, api, say)
    command = [
        str(layout.module_bin("prometheus-operator") / "operator"),
        f"--web.listen-address=127.0.0.1:{free_port()}",
        f"--prometheus-config-reloader={builds.RELOADER_IMAGE}",
        "--config-reloader-cpu-limit=0",
        "--config-reloader-memory-limit=0",
        "--kubelet-service=kube-system/kubelet",
        "--kubelet-endpointslice=true",
        "--kubelet-endpoints=false",
    ]
    name = "prometheus-operator"
    program = Program(name, command, {"KUBECONFIG": str(layout.KUBECONFIG)}, logs / f"{name}.log")
    rule = {
        "apiVersion": "monitoring.coreos.com/v1",
        "kind": "PrometheusRule",
        "metadata": {"name": "reference", "namespace": "monitoring"},
        "spec": {"groups": rules},
    }
    manifests = [rule, *read(HERE / "prometheus.yaml")]
    if cpu:
        manifests[-1]["spec"]["resources"]["requests"]["cpu"] = cpu
    await api.apply(manifests)
    stack.push_async_callback(api.delete, path_of(manifests[-1]))
    stack.push_async_callback(program.end)
    await program.start()
    service = await api.get("/api/v1/namespaces/monitoring/services/prometheus-reference")
    monitoring = replace(of_local_cluster(private), prometheus=f"http://{service['spec']['clusterIP']}:9090")

    async def check_scrapes() -> None:
        program.check()
        try:
            if not await monitoring.has_series("kube_pod_info and on () container_memory_working_set_bytes"):
                raise NotYet("no series from kube-state-metrics or cAdvisor")
        except Failure as error:
            raise NotYet("Prometheus does not respond") from error

    await wait_for("Prometheus to scrape the cluster", check_scrapes, seconds=300, say=say, every=5)
    return monitoring


async def _install_crds(stack: AsyncExitStack, api: Api, say: Teller) -> None:
    """Apply the CRDs that ship in the operator's Go module."""
    folder = layout.HERE / "modules" / "prometheus-operator"
    module = "github.com/prometheus-operator/prometheus-operator"
    source = json.loads((await run("go", "-C", str(folder), "mod", "download", "-json", module, seconds=300)).out)
    crds = Path(source["Dir"]) / "example" / "prometheus-operator-crd"
    files = [f"--filename={crds}/monitoring.coreos.com_{plural}.yaml" for plural in _CRDS]
    await run("kubectl", "apply", "--server-side", *files, seconds=120)
    stack.push_async_callback(run, "kubectl", "delete", *files, seconds=120, check=False)
    for plural in _CRDS:
        await wait_until_established(api, f"{plural}.monitoring.coreos.com", say)


async def route_alerts(monitoring: Monitoring, url: str, namespace_pattern: str) -> None:
    """Send the matching namespaces' alerts to the URL with the stock grouping, timing and inhibition."""
    inhibitions = [
        ("severity = critical", "severity =~ warning|info", ["namespace", "alertname"]),
        ("severity = warning", "severity = info", ["namespace", "alertname"]),
        ("alertname = InfoInhibitor", "severity = info", ["namespace"]),
    ]
    matchers = [f'namespace =~ "{namespace_pattern}"', 'alertname !~ "Watchdog|InfoInhibitor"']
    configuration = {
        "route": {
            "receiver": "null",
            "group_by": ["namespace"],
            "group_wait": "30s",
            "group_interval": "5m",
            "repeat_interval": "12h",
            "routes": [{"receiver": "incident-commander", "matchers": matchers}],
        },
        "inhibit_rules": [
            {"source_matchers": [source], "target_matchers": [target], "equal": equal}
            for source, target, equal in inhibitions
        ],
        "receivers": [{"name": "null"}, {"name": "incident-commander", "webhook_configs": [{"url": url}]}],
    }
    folder = monitoring.private / "monitoring"
    folder.mkdir()
    (folder / "alertmanager.yml").write_text(yaml.safe_dump(configuration))
    await monitoring.reload(folder)
