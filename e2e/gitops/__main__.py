"""Fix workloads through real Argo CD, Flux, Argo Rollouts and Gitea, on the local cluster."""

import argparse
import asyncio
import json
import os
import sys
import tempfile
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack
from dataclasses import replace
from functools import partial
from pathlib import Path

import aiohttp
import yaml
from aiohttp.test_utils import RawTestServer

from charts import helm
from e2e.gitops.argocd import Application, start_argocd
from e2e.gitops.controllers import start_flux, start_rollouts
from e2e.gitops.history import History
from e2e.gitops.proxy import ForgeProxy
from e2e.gitops.rollouts import ROLLOUT_SCENARIOS
from e2e.gitops.scenarios import SCENARIOS
from e2e.gitops.team import Team
from e2e.harness import report
from e2e.harness.api import Json, path_of
from e2e.harness.cluster import bring_up, take_down
from e2e.harness.entrypoint import run_suite
from e2e.harness.manifests import OUT
from e2e.harness.operator import PROGRAMS, Processes
from e2e.harness.processes import Program
from e2e.harness.result import exit_code
from e2e.harness.scenario import Scenario
from e2e.harness.stage import Stage
from e2e.harness.suite import Suite, prepare
from e2e.harness.waiting import Failure, Teller
from tests.gitea import OWNER, Gitea, run_gitea
from tests.ports import free_port
from tests.rendering import install_tools

_TEMPLATES = (
    "rbac/gitops.yaml",
    "admission/executor-gitops-pause-only.yaml",
    "admission/executor-gitops-events-only.yaml",
)


async def run(names: list[str], parallel: int) -> int:
    say = Teller()
    scenarios = [_describe(name) for name in names]
    async with AsyncExitStack() as stack:
        cluster = await bring_up(say)
        stack.push_async_callback(take_down, cluster, say)
        if not cluster.local:
            raise Failure("this suite installs its own controllers and needs the local cluster; unset KUBECONFIG")
        # The audit check expects the executor to write every applied step, but a merged step is the GitOps tool's.
        suite = replace(await prepare(stack, cluster, scenarios, say), audit=None)
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="incident-commander-gitops-")))
        gitea = await asyncio.to_thread(stack.enter_context, run_gitea(folder))
        await asyncio.gather(*(start(stack, suite, folder) for start in set(map(_choose_controller, names))))
        history = await History.record(stack, cluster.kubeconfig)
        proxy = ForgeProxy(gitea.url)
        server = await stack.enter_async_context(RawTestServer(proxy.handle))
        (folder / "gitea").mkdir()
        (folder / "gitea/token").write_text(gitea.operator_token)
        common = {"provider": "Gitea", "credentials": "gitea", "apiUrl": str(server.make_url("/api/v1"))}
        repositories = [
            {"url": f"{gitea.url}/{OWNER}/{s.name}", "namespaces": [suite.namespace(s)], **common} for s in scenarios
        ]
        executor = await _configure_executor(suite, repositories, folder, await _start_renderer(stack))
        script = partial(_play, gitea, proxy, executor, history, folder / "checkouts")
        slots = asyncio.Semaphore(parallel)
        results = await asyncio.gather(*(suite.play(scenario, slots, script) for scenario in scenarios))
        report.write(results, OUT, "the local cluster", say.elapsed())
    print(f"\n{report.table(results)}\n", flush=True)
    return exit_code(results, suite_failed=False)


def _choose_controller(name: str) -> Callable[[AsyncExitStack, Suite, Path], Awaitable[None]]:
    if name in ROLLOUT_SCENARIOS:
        return start_rollouts
    return start_argocd if issubclass(SCENARIOS[name].layout, Application) else start_flux


def _describe(name: str) -> Scenario:
    title = ((ROLLOUT_SCENARIOS.get(name) or SCENARIOS[name].respond).__doc__ or "").rstrip(".")
    flags = dict.fromkeys(("alone", "core", "about_nodes", "outage_image", "messages"), False)
    return Scenario(name, "G", title, local=True, folder=Path(__file__).parent, **flags)


async def _start_renderer(stack: AsyncExitStack) -> str:
    """Start the renderer and return its URL."""
    address = f"127.0.0.1:{free_port()}"
    command = [str(PROGRAMS / "incident-commander"), "renderer", "--bind", address]
    path = f"{await asyncio.to_thread(install_tools)}:{os.environ['PATH']}"
    renderer = Program("renderer", command, {"PATH": path}, OUT / "logs/renderer.log")
    stack.push_async_callback(renderer.end)
    await renderer.start()
    return f"http://{address}"


async def _configure_executor(suite: Suite, repositories: list[Json], credentials: Path, renderer: str) -> Program:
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
        "INCIDENT_COMMANDER_GITOPS_RENDERER_URL": renderer,
    }
    await executor.start()
    return executor


async def _play(
    gitea: Gitea, proxy: ForgeProxy, executor: Program, history: History, checkouts: Path, stage: Stage
) -> None:
    name = stage.scenario.name
    case = SCENARIOS.get(name)
    stage.variables = {**stage.variables, "GITOPS": case.mode if case else "Propose"}
    if case is None:
        await ROLLOUT_SCENARIOS[name](stage)
        return
    repository = await gitea.create_repository(name)
    layout = case.layout(stage.api, stage.namespace, repository.url)
    team = Team(stage, repository, layout, proxy, executor, history, checkouts / name)
    try:
        await case.inject(team)
        await team.wait_for_incident()
        await case.respond(team)
    except aiohttp.ClientError as error:
        raise Failure(f"a request failed: {error}") from error
    finally:
        await team.save_requests()
    for obj in reversed(layout.objects):
        await stage.api.delete(path_of(obj))


def main() -> int:
    known = [*SCENARIOS, *ROLLOUT_SCENARIOS]
    parser = argparse.ArgumentParser(prog="python -m e2e.gitops", description=__doc__)
    parser.add_argument("scenario", nargs="*", help=f"any of {', '.join(known)} (default: all)")
    parser.add_argument(
        "--parallel",
        type=int,
        default=8,
        choices=range(1, len(known) + 1),
        metavar="N",
        help="concurrent scenarios (default: 8)",
    )
    options = parser.parse_args()
    names = options.scenario or known
    if unknown := [name for name in names if name not in known]:
        parser.error(f"no scenario {unknown[0]}; --help lists them")
    return run_suite(run(names, options.parallel))


if __name__ == "__main__":
    sys.exit(main())
