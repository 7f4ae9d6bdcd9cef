"""Installs a reference application as a Helm release, and delivers its fault as an upgrade."""

import shlex
from collections.abc import Sequence
from pathlib import Path

import yaml

from e2e.harness.api import Json
from e2e.harness.commands import run
from e2e.harness.waiting import Failure
from e2e.reference.application import Application

_DRY_RUN = 'kubectl() { echo ---; command kubectl "$@" --dry-run=server --output=yaml; }\n'
_UPGRADE_SECONDS = 660
"""Helm waits up to five minutes for the upgrade, and again for the rollback."""


class Release:
    """A chart made of an application's manifests."""

    def __init__(self, app: Application, helm: Path) -> None:
        self._app = app
        self._chart = app.stack.monitoring.private / f"{app.namespace}-chart"
        self._upgrade = [str(helm), "upgrade", app.case.fault.app, str(self._chart), f"--namespace={app.namespace}"]

    async def install(self) -> None:
        """Install the healthy chart, then write the fault into it for ``upgrade``."""
        app = self._app
        manifests = (app.case.folder / "manifests.yaml").read_text().replace("${NAMESPACE}", app.namespace)
        (self._chart / "templates").mkdir(parents=True)
        (self._chart / "Chart.yaml").write_text(f"apiVersion: v2\nname: {app.case.fault.app}\nversion: 1.0.0\n")
        # The manifests contain other template languages, which Helm must not evaluate.
        (self._chart / "templates" / "all.yaml").write_text('{{ .Files.Get "manifests.yaml" }}')
        (self._chart / "manifests.yaml").write_text(manifests)
        await app.deploy(shlex.join([*self._upgrade, "--install"]))
        changed = list(yaml.safe_load_all((await app.run_script(_DRY_RUN + app.case.fault.inject)).out))
        (self._chart / "manifests.yaml").write_text(replace_templates(manifests, changed))

    async def upgrade(self) -> None:
        """Upgrade to the faulty chart. Raises ``Failure`` unless Helm rolls it back."""
        result = await run(*self._upgrade, "--rollback-on-failure", seconds=_UPGRADE_SECONDS, check=False)
        if "has been rolled back" not in result.err:
            raise Failure(f"Helm did not roll back: {result.said}")


def replace_templates(manifests: str, workloads: Sequence[Json]) -> str:
    """Return the manifests with the pod templates of these workloads."""
    documents = {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(manifests)}
    for workload in workloads:
        documents[workload["kind"], workload["metadata"]["name"]]["spec"]["template"] = workload["spec"]["template"]
    return yaml.safe_dump_all(documents.values())
