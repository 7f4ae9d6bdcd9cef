"""Prepares source trees, and measures and profiles the processes that run from them."""

from __future__ import annotations

import compileall
import os
import resource
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from bench.scale.population import NAMESPACE
from incident_commander.api import kinds
from tests.functional.house import COMMAND, ROOT, House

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
    subprocess.run([sys.executable, "-c", "import incident_agents.assembly"], env=environment, check=True)
    return environment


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
