"""Starts what all cases share: the local cluster, Prometheus, the operator and the scanner."""

import asyncio
import json
import os
import shutil
import tempfile
import time
from collections.abc import Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from pathlib import Path

from e2e.cluster.parts import layout, processes
from e2e.harness.api import Api, Json
from e2e.harness.audit import AuditLog
from e2e.harness.cluster import MONITORING, bring_up, take_down, take_possession
from e2e.harness.identities import Identities
from e2e.harness.install import Installation, install
from e2e.harness.monitoring import Monitoring, of_local_cluster
from e2e.harness.operator import operator
from e2e.harness.people import People, people
from e2e.harness.processes import Program
from e2e.harness.scanner import prepare_scanner
from e2e.harness.suite import delete_leftovers
from e2e.harness.waiting import Failure, Teller
from e2e.prevention.case import HERE, Case
from e2e.prevention.policy import build_prevention_policy
from e2e.reference.builds import load_app_image
from incident_commander.api.names import OPERATOR_NAMESPACE

_CADVISOR_JOB = "kubelet/metrics/cadvisor"
_JOBS = ("kube-state-metrics", "kubelet/metrics", _CADVISOR_JOB, "pods")


@dataclass
class Stack:
    """Without the operator, ``people`` and ``scanner`` are None."""

    api: Api
    monitoring: Monitoring
    audit: AuditLog
    say: Teller
    people: People | None = None
    scanner: Program | None = None
    scanner_started_at: float | None = None
    programs: list[Program] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)

    async def start_scanner(self) -> None:
        if self.scanner is not None:
            await self.scanner.start()
            self.scanner_started_at = time.time()
            self.programs.append(self.scanner)
            self.say("started the scanner")

    async def restart_exited_programs(self) -> None:
        """Restart processes as the kubelet would, so that the run finishes, and report each exit as an error."""
        for program in self.programs:
            try:
                program.check()
            except Failure as error:
                self.errors.append(f"{program.name} exited after {self.say.elapsed():.0f} s; see {program.log}")
                self.say(str(error))
                await program.start()


async def start_stack(exits: AsyncExitStack, cases: Sequence[Case], out: Path, *, with_operator: bool) -> Stack:
    """Start everything but the scanner. The clean-up copies Prometheus's data to ``out``."""
    say = Teller()
    os.environ.setdefault("E2E_CADVISOR_INTERVAL", "10s")  # The kubelet's default.
    cluster = await bring_up(say, addons=("prometheus", "kube-state-metrics"))
    exits.push_async_callback(take_down, cluster, say)
    if not cluster.local or cluster.audit_log is None:
        raise Failure("the prevention suite needs the local cluster; unset KUBECONFIG")
    private = Path(exits.enter_context(tempfile.TemporaryDirectory(prefix="incident-commander-prevention-")))
    api = await exits.enter_async_context(Api(private))
    await take_possession(api, OPERATOR_NAMESPACE, say)
    stack = Stack(api, of_local_cluster(private), AuditLog(cluster.audit_log), say)
    await _configure_prometheus(stack.monitoring)
    exits.callback(_save_prometheus, out / "prometheus")
    installation = await install(api, private, say)
    await delete_leftovers(api, say)
    await asyncio.to_thread(_load_images, cases)
    if with_operator:
        await _start_operator(exits, stack, installation, out / "logs")
    await stack.monitoring.ready(say)
    return stack


async def _start_operator(exits: AsyncExitStack, stack: Stack, installation: Installation, logs: Path) -> None:
    api, prometheus, private = stack.api, stack.monitoring.prometheus, stack.monitoring.private
    logs.mkdir()
    await api.apply([build_prevention_policy()])
    identities = await Identities.of_current_cluster(api, private)
    stack.people = await people(identities, layout.KUBECONFIG, stack.say)
    running = await operator(identities, installation, logs, prometheus)
    exits.push_async_callback(running.end)
    await running.start(stack.say)
    stack.programs += running.programs.values()
    scanner = prepare_scanner(api, running.gateway, prometheus, logs / "scanner.log")
    stack.scanner = await exits.enter_async_context(scanner)


def _load_images(cases: Sequence[Case]) -> None:
    manifests = "".join((case.folder / "manifests.yaml").read_text() for case in cases)
    for dockerfile in sorted(HERE.glob("images/*/Dockerfile")):
        if f"docker.io/local/{dockerfile.parent.name}:" in manifests:
            load_app_image(dockerfile.parent, prefix="")


async def _configure_prometheus(monitoring: Monitoring) -> None:
    """Scrape every 15 s, including each container port named ``metrics``, and evaluate no rules."""
    jobs = {job["job_name"]: job for job in json.loads(layout.PROMETHEUS_CONFIG.read_text())["scrape_configs"]}
    jobs[_CADVISOR_JOB]["honor_timestamps"] = (
        True  # Prometheus's default, with which a dead container's series lingers.
    )
    jobs["pods"]["relabel_configs"] = _build_pod_relabelling()
    intervals = {"scrape_interval": "15s", "scrape_timeout": "15s"}  # The kubelet is slow while many pods start.
    config = {"global": intervals, "scrape_configs": [jobs[name] for name in _JOBS]}
    layout.PROMETHEUS_CONFIG.write_text(json.dumps(config, indent=1))
    await monitoring.reload(MONITORING)


def _build_pod_relabelling() -> list[Json]:
    meta = "__meta_kubernetes"
    return [
        {"source_labels": [f"{meta}_pod_container_port_name"], "regex": "metrics", "action": "keep"},
        {"source_labels": [f"{meta}_pod_phase"], "regex": "Running", "action": "keep"},
        {"source_labels": [f"{meta}_namespace"], "target_label": "namespace"},
        {"source_labels": [f"{meta}_pod_name"], "target_label": "pod"},
        {"source_labels": [f"{meta}_pod_container_name"], "target_label": "container"},
    ]


def _save_prometheus(folder: Path) -> None:
    """Stop Prometheus and copy its data. The next ``e2e/cluster/up`` starts it with the usual configuration."""
    processes.stop("prometheus")
    shutil.copytree(layout.PROMETHEUS_DATA, folder)
