"""Flux and Argo Rollouts as local processes, with the CRDs from their pinned Go modules."""

import json
from collections.abc import Sequence
from contextlib import AsyncExitStack
from pathlib import Path

from e2e.harness.api import Api
from e2e.harness.commands import run
from e2e.harness.install import wait_until_established
from e2e.harness.manifests import OUT, ROOT
from e2e.harness.processes import Program
from e2e.harness.streaming import stream
from e2e.harness.suite import Suite
from e2e.harness.waiting import Failure, Teller
from tests.ports import free_port

_BINARIES = str(ROOT / "e2e/cluster/binaries")
_MAX_BUILD_SECONDS = 3600
_FLUX = ("source-controller", "kustomize-controller", "helm-controller")


async def start_flux(stack: AsyncExitStack, suite: Suite, folder: Path) -> None:
    await start_flux_controllers(stack, suite.api, suite.cluster.kubeconfig, folder, suite.say)


async def start_flux_controllers(
    stack: AsyncExitStack, api: Api, kubeconfig: Path, folder: Path, log: Teller, names: Sequence[str] = _FLUX
) -> None:
    """Build the named controllers, install their CRDs and run them until the stack closes."""
    binaries = await _build("flux", f"--only={','.join(names)}")
    storage = f"127.0.0.1:{free_port()}"
    (artifacts := folder / "artifacts").mkdir()
    controllers = {
        "source-controller": [
            f"--storage-path={artifacts}",
            f"--storage-addr={storage}",
            f"--storage-adv-addr={storage}",
        ],
        "kustomize-controller": [],
        "helm-controller": ["--graceful-shutdown-timeout=1s"],
    }
    for name in names:
        await _install_crds(api, log, "flux", f"github.com/fluxcd/{name}", "config/crd/bases/*.yaml")
        # A health check occupies a worker, so with fewer workers the scenarios would block each other.
        options = ["--metrics-addr=0", "--health-addr=0", "--concurrent=16", *controllers[name]]
        await _start(stack, kubeconfig, binaries / name, *options)


async def start_rollouts(stack: AsyncExitStack, suite: Suite, _folder: Path) -> None:
    """Start Argo Rollouts. Its metrics and health ports listen on every interface."""
    binary = await _build("argo-rollouts") / "argo-rollouts"
    dependency = "github.com/argoproj/argo-rollouts"
    await _install_crds(suite.api, suite.say, "argo-rollouts", dependency, "manifests/crds/*-crd.yaml")
    await _start(stack, suite.cluster.kubeconfig, binary, "--leader-elect=false", "--metricsPort=0", "--healthzPort=0")


async def _build(module: str, *options: str) -> Path:
    if await stream(_BINARIES, module, *options, seconds=_MAX_BUILD_SECONDS):
        raise Failure(f"{module} failed to build; the reason is above")
    return Path((await run(_BINARIES, module, "--where")).out.strip())


async def _install_crds(api: Api, log: Teller, module: str, dependency: str, pattern: str) -> None:
    pinned = str(ROOT / "e2e/cluster/modules" / module)
    download = await run("go", "-C", pinned, "mod", "download", "-json", dependency, seconds=600)
    files = [f"--filename={path}" for path in Path(json.loads(download.out)["Dir"]).glob(pattern)]
    applied = await run("kubectl", "apply", "--server-side", "--output=name", *files, seconds=180)
    for name in applied.out.split():
        await wait_until_established(api, name.partition("/")[2], log)


async def _start(stack: AsyncExitStack, kubeconfig: Path, binary: Path, *options: str) -> None:
    environment = {"KUBECONFIG": str(kubeconfig), "AWS_EC2_METADATA_DISABLED": "true"}
    program = Program(binary.name, [str(binary), *options], environment, OUT / f"logs/{binary.name}.log")
    stack.push_async_callback(program.end)
    await program.start()
