"""Prepares source trees and their cluster, and measures and profiles the processes that run from them."""

import compileall
import os
import resource
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

from bench.scale.population import CONTROLLER_MANAGER_FLAGS, NAMESPACE, run_kwok
from incident_commander.api import kinds
from tests.controlplane import Assets, ControlPlane
from tests.controlplane.hollow_kubelet import HollowKubelet
from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import COMMAND, ROOT, House
from tests.functional.installed import install

_SOURCES = ("operator", "agents", "rehearsal")
_BUNDLE = "celery-broker-host/bundle"
_COMMAND_RUNS = 5


def export_commit(commit: str, folder: Path) -> Path:
    """Extract a commit's sources and manifests into ``folder``, and return it."""
    command = ["git", "archive", "--end-of-options", commit, *_SOURCES, "crds", "deploy", "runbooks"]
    archive = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, check=False)
    if archive.returncode:
        sys.exit(f"cannot export {commit}: --base must name a commit of this repository")
    subprocess.run(["tar", "-x"], cwd=folder, input=archive.stdout, check=True)
    return folder


def compile_tree(tree: Path) -> dict[str, str]:
    """Cache bytecode and signatures, as the image does, and return the environment variables that select them."""
    for source in _SOURCES:
        compileall.compile_dir(tree / source, quiet=1)
    environment = {
        "PYTHONPATH": os.pathsep.join(str(tree / source) for source in _SOURCES),
        "PYTHONDONTWRITEBYTECODE": "",
    }
    subprocess.run([sys.executable, "-c", "import incident_agents._voters.assembly"], env=environment, check=True)
    return environment


@contextmanager
def run_cluster(
    assets: Assets, tree: Path, apiserver_flags: Sequence[str] = ()
) -> Iterator[tuple[House, StubPrometheus]]:
    """Install a source tree on a new API server, so that it inherits no history. The caller starts its processes."""
    with (
        tempfile.TemporaryDirectory() as folder,
        StubPrometheus() as prometheus,
        # Simulated nodes have no IP, so log requests fail without a DNS lookup of the node's name.
        ControlPlane(
            assets,
            apiserver_flags=["--kubelet-preferred-address-types=InternalIP", *apiserver_flags],
            controller_manager_flags=CONTROLLER_MANAGER_FLAGS,
        ) as plane,
        HollowKubelet(plane, period_seconds=0.5, only_unbound=True),
        run_kwok(plane),
    ):
        install(plane, tree)
        house = House(plane, prometheus.url, Path(folder))
        house.settings.update(compile_tree(tree))
        house.furnish(tree)
        try:
            yield house, prometheus
        finally:
            house.end()


def measure_commands(house: House) -> Iterator[dict[str, float]]:
    """Yield the CPU seconds of whole commands: ``list``, ``show``, ``report``, and ``diagnose`` on a bundle."""
    subprocess.run(["tar", "-xf", ROOT / "bench/data/reference-stack.tar.xz", _BUNDLE], cwd=house.folder, check=True)
    name = house.plane.request("GET", kinds.INCIDENT.path(NAMESPACE))["items"][0]["metadata"]["name"]
    commands = {
        "list, no Incidents": ["list", "-n", "kube-public"],
        "list": ["list", "-n", NAMESPACE],
        "show": ["show", name, "-n", NAMESPACE],
        "report": ["report", name, "-n", NAMESPACE],
        "diagnose": ["diagnose", "bundle", str(house.folder / _BUNDLE)],
    }
    environment = {"HOME": str(house.folder), "KUBECONFIG": str(house.plane.kubeconfig), **house.settings}

    def measure(command: str) -> float:
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        subprocess.run([COMMAND, *commands[command]], env=environment, stdout=subprocess.DEVNULL, check=True)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime

    for _ in range(_COMMAND_RUNS):
        yield {command: measure(command) for command in commands}


@contextmanager
def record_profiles(house: House, folder: Path) -> Iterator[None]:
    """Sample the operator's processes with py-spy, which needs permission to trace them."""
    folder.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        for name, process in house.processes.items():
            command = ["py-spy", "record", "--gil", "--nonblocking", "--function", "--format=raw", "--rate=50"]
            command += [f"--pid={process.pid}", f"--output={folder / name}.txt"]
            profiler = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL))
            stack.callback(profiler.send_signal, signal.SIGINT)
        yield
