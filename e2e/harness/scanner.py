"""Runs a scanner process for one scenario's namespace."""

from __future__ import annotations

import contextlib
import json
import tempfile
from collections.abc import AsyncIterator
from pathlib import Path

from e2e.harness.commands import run
from e2e.harness.identities import Identities
from e2e.harness.manifests import OUT
from e2e.harness.operator import PROGRAMS
from e2e.harness.ports import free_port
from e2e.harness.processes import Program
from e2e.harness.stage import Stage
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.settings import PREFIX


@contextlib.asynccontextmanager
async def run_scanner(stage: Stage) -> AsyncIterator[None]:
    """Scan the scenario's namespace while the block runs. The gateway must be a local process."""
    with tempfile.TemporaryDirectory() as directory:
        folder = Path(directory)
        account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "scanner"}}
        (folder / "account.json").write_text(json.dumps(account))
        await run("kubectl", "apply", "--server-side", "-n", OPERATOR_NAMESPACE, "-f", str(folder / "account.json"))
        identities = await Identities.of_current_cluster(stage.api, folder)
        (folder / "token").write_text(await identities.token(OPERATOR_NAMESPACE, "scanner"))
        (folder / "config").write_text(json.dumps({"namespaces": [stage.namespace]}))
        settings = {
            "KUBECONFIG": await identities.service_account(OPERATOR_NAMESPACE, "scanner"),
            "PROMETHEUS_URL": stage.monitoring.prometheus,
            "HEALTH_BIND": f"127.0.0.1:{free_port()}",
            "SCANNER_FILE": folder / "config",
            "SCANNER_GATEWAY_URL": stage.operator.gateway,
            "SCANNER_TOKEN_FILE": folder / "token",
        }
        environment = {PREFIX + name: str(value) for name, value in settings.items()}
        log = OUT / "logs" / f"scanner-{stage.namespace}.log"
        program = Program("scanner", [str(PROGRAMS / "incident-commander"), "scanner"], environment, log)
        await program.start()
        try:
            yield
        finally:
            await program.end()
