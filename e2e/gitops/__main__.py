"""Fix workloads through a real Argo CD and a real Gitea, on the local cluster."""

from __future__ import annotations

import argparse
import asyncio
import json
import sys
import tempfile
from contextlib import AsyncExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path

import aiohttp
import yaml
from aiohttp.test_utils import RawTestServer

from charts import helm
from e2e.gitops.argocd import ArgoCD
from e2e.gitops.proxy import ForgeProxy
from e2e.gitops.scenarios import SCENARIOS
from e2e.gitops.team import TIMEOUT_SECONDS, Team
from e2e.harness import report
from e2e.harness.api import Json, path_of
from e2e.harness.cluster import bring_up, take_down
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import OUT
from e2e.harness.operator import Processes
from e2e.harness.processes import Program
from e2e.harness.result import exit_code
from e2e.harness.scenario import Scenario
from e2e.harness.stage import Stage
from e2e.harness.suite import Suite, prepare
from e2e.harness.waiting import Failure, Teller
from tests.gitea import OWNER, Gitea, run_gitea

_TEMPLATES = ("rbac/gitops.yaml", "admission/executor-gitops-pause-only.yaml")


async def run(names: list[str], parallel: int) -> int:
    say = Teller()
    scenarios = [_describe(name) for name in names]
    async with AsyncExitStack() as stack:
        cluster = await bring_up(say)
        stack.push_async_callback(take_down, cluster, say)
        if not cluster.local:
            raise Failure("this suite installs its own Argo CD and needs the local cluster; unset KUBECONFIG")
        # The audit check expects the executor to write every applied step, but a merged step is the GitOps tool's.
        suite = replace(await prepare(stack, cluster, scenarios, say), audit=None)
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="incident-commander-gitops-")))
        gitea, _ = await asyncio.gather(
            asyncio.to_thread(stack.enter_context, run_gitea(folder)),
            ArgoCD.start(stack, suite, folder),
        )
        proxy = ForgeProxy(gitea.url)
        server = await stack.enter_async_context(RawTestServer(proxy.handle))
        (folder / "gitea").mkdir()
        (folder / "gitea/token").write_text(gitea.operator_token)
        common = {"provider": "Gitea", "credentials": "gitea", "apiUrl": str(server.make_url("/api/v1"))}
        repositories = [
            {"url": f"{gitea.url}/{OWNER}/{s.name}", "namespaces": [suite.namespace(s)], **common} for s in scenarios
        ]
        script = partial(_play, gitea, proxy, await _configure_executor(suite, repositories, folder))
        slots = asyncio.Semaphore(parallel)
        results = await asyncio.gather(*(suite.play(scenario, slots, script) for scenario in scenarios))
        report.write(results, OUT, "the local cluster", say.elapsed())
    print(f"\n{report.table(results)}\n", flush=True)
    return exit_code(results, suite_failed=False)


def _describe(name: str) -> Scenario:
    title = (SCENARIOS[name][2].__doc__ or "").rstrip(".")
    flags = dict.fromkeys(("alone", "core", "about_nodes", "outage_image", "messages"), False)
    return Scenario(name, "G", title, local=True, folder=Path(__file__).parent, **flags)


async def _configure_executor(suite: Suite, repositories: list[Json], credentials: Path) -> Program:
    """Apply the chart's RBAC rules and admission policy for GitOps, and restart the executor with the repositories."""
    values = json.dumps({"repositories": repositories, "pause": True})
    text = helm.template(f"--set-json=gitOps={values}", *(f"--show-only=templates/{name}" for name in _TEMPLATES))
    await suite.api.apply([document for document in yaml.safe_load_all(text) if document])
    assert isinstance(suite.operator, Processes)
    executor = suite.operator.programs["executor"]
    await executor.end()
    executor.environment = {
        **executor.environment,
        "INCIDENT_COMMANDER_GITOPS_REPOSITORIES": json.dumps(repositories),
        "INCIDENT_COMMANDER_GITOPS_CREDENTIALS_DIR": str(credentials),
    }
    await executor.start()
    return executor


async def _play(gitea: Gitea, proxy: ForgeProxy, executor: Program, stage: Stage) -> None:
    mode, inject, respond = SCENARIOS[stage.scenario.name]
    stage.variables = {**stage.variables, "GITOPS": mode}
    repository = await gitea.create_repository(stage.scenario.name)
    team = Team(stage, repository, ArgoCD(stage.api, stage.namespace, repository.url), proxy, executor)
    try:
        await inject(team)
        team.incident = await stage.incident(TIMEOUT_SECONDS)
        await respond(team)
    except aiohttp.ClientError as error:
        raise Failure(f"a request failed: {error}") from error
    await stage.api.delete(path_of(team.tool.application))


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m e2e.gitops", description=__doc__)
    parser.add_argument("scenario", nargs="*", help=f"any of {', '.join(SCENARIOS)} (default: all)")
    parser.add_argument(
        "--parallel",
        type=int,
        default=4,
        choices=range(1, len(SCENARIOS) + 1),
        help="concurrent scenarios (default: 4)",
    )
    options = parser.parse_args()
    names = options.scenario or list(SCENARIOS)
    if unknown := [name for name in names if name not in SCENARIOS]:
        parser.error(f"no scenario {unknown[0]}; --help lists them")
    return run_suite(run(names, options.parallel))


if __name__ == "__main__":
    sys.exit(main())
