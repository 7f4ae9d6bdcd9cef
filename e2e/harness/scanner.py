"""Runs the scanner and detector as local processes."""

import contextlib
import json
import tempfile
from collections.abc import AsyncIterator, Sequence
from pathlib import Path

import yaml

from charts.helm import template
from e2e.harness.api import Api, Json
from e2e.harness.commands import run
from e2e.harness.identities import Identities
from e2e.harness.manifests import OUT
from e2e.harness.operator import PROGRAMS, Processes
from e2e.harness.processes import Program
from e2e.harness.stage import Stage
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.settings import PREFIX
from tests.ports import free_port


@contextlib.asynccontextmanager
async def run_scanner(stage: Stage) -> AsyncIterator[None]:
    """Scan the scenario's namespace while the block runs. The gateway must be a local process."""
    log = OUT / "logs" / f"scanner-{stage.namespace}.log"
    gateway, prometheus = stage.operator.gateway, stage.monitoring.prometheus
    async with prepare_scanner(stage.api, gateway, prometheus, log, [stage.namespace]) as program:
        await program.start()
        yield


@contextlib.asynccontextmanager
async def prepare_scanner(
    api: Api, gateway: str, prometheus: str, log: Path, namespaces: Sequence[str] = ()
) -> AsyncIterator[Program]:
    """Yield a scanner that the caller starts, and stop it after the block. By default it scans all namespaces."""
    with tempfile.TemporaryDirectory() as directory:
        folder = Path(directory)
        account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "scanner"}}
        (folder / "account.json").write_text(json.dumps(account))
        await run("kubectl", "apply", "--server-side", "-n", OPERATOR_NAMESPACE, "-f", str(folder / "account.json"))
        identities = await Identities.of_current_cluster(api, folder)
        (folder / "token").write_text(await identities.token(OPERATOR_NAMESPACE, "scanner"))
        (folder / "config").write_text(json.dumps({"namespaces": list(namespaces)}))
        settings = {
            "KUBECONFIG": await identities.service_account(OPERATOR_NAMESPACE, "scanner"),
            "PROMETHEUS_URL": prometheus,
            "HEALTH_BIND": f"127.0.0.1:{free_port()}",
            "SCANNER_FILE": folder / "config",
            "SCANNER_GATEWAY_URL": gateway,
            "SCANNER_TOKEN_FILE": folder / "token",
        }
        environment = {PREFIX + name: str(value) for name, value in settings.items()}
        program = Program("scanner", [str(PROGRAMS / "incident-commander"), "scanner"], environment, log)
        try:
            yield program
        finally:
            await program.end()


def render_detector_rbac() -> list[Json]:
    """Render the chart's ServiceAccount and RBAC objects for the detector."""
    text = template("--show-only=templates/rbac/detector.yaml")
    return list(filter(None, yaml.safe_load_all(text)))


@contextlib.asynccontextmanager
async def run_detector(
    api: Api,
    gateway: str,
    alertmanager: str,
    log: Path,
    *,
    prometheus: str = "",
) -> AsyncIterator[Program]:
    """Run a ready detector with the chart's RBAC while the block runs. The gateway must be a local process.

    A ``prometheus`` URL enables release and change analysis.
    """
    await api.apply(render_detector_rbac())
    with tempfile.TemporaryDirectory() as directory:
        folder, address = Path(directory), f"127.0.0.1:{free_port()}"
        identities = await Identities.of_current_cluster(api, folder)
        (folder / "token").write_text(await identities.token(OPERATOR_NAMESPACE, "detector"))
        settings = {
            "KUBECONFIG": await identities.service_account(OPERATOR_NAMESPACE, "detector"),
            "HEALTH_BIND": address,
            "ALERTMANAGER_URL": alertmanager,
            "PROMETHEUS_URL": prometheus,
            "SCANNER_GATEWAY_URL": gateway,
            "SCANNER_TOKEN_FILE": folder / "token",
        }
        environment = {PREFIX + name: str(value) for name, value in settings.items()}
        program = Program("detector", [str(PROGRAMS / "incident-commander"), "detector"], environment, log)
        try:
            await Processes({"detector": program}, {"detector": address}).start(lambda _: None)
            yield program
        finally:
            await program.end()
