"""Locates or installs the control plane binaries."""

import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from tests.controlplane import published

_BINARIES = Path(__file__).resolve().parents[2] / "e2e" / "cluster" / "binaries"
_MODULES = "etcd", "kubernetes"
_GET_THEM = "run `python -m tests.controlplane assets`"


@dataclass(frozen=True)
class Assets:
    """The binaries and their source. Without a controller-manager, Deployments create no pods."""

    etcd: Path
    kube_apiserver: Path
    kube_controller_manager: Path | None
    kubectl: Path | None
    source: str

    def __str__(self) -> str:
        without = "" if self.kube_controller_manager else ", without a kube-controller-manager"
        return f"{self.source}: {self.kube_apiserver.parent} (etcd: {self.etcd}){without}"


@dataclass(frozen=True)
class Unavailable:
    """The reason why no control plane is available."""

    reason: str

    def __str__(self) -> str:
        return self.reason


def find() -> Assets | Unavailable:
    """Locate the binaries in KUBEBUILDER_ASSETS or the cache, without installing anything."""
    if folder := os.environ.get("KUBEBUILDER_ASSETS"):
        return _of_envtest(Path(folder), "KUBEBUILDER_ASSETS")
    if built := _built():
        return built
    if _fetched().is_dir():
        return _of_envtest(_fetched(), "published programs")
    return Unavailable(f"etcd, kube-apiserver and kube-controller-manager are not installed: {_GET_THEM}")


def find_or_build(progress: Callable[[str], None] = print) -> Assets | Unavailable:
    """Locate the binaries, else download the upstream releases, else run e2e/cluster/binaries."""
    found = find()
    if isinstance(found, Assets) or os.environ.get("KUBEBUILDER_ASSETS"):
        return found
    if not _fetch(progress) and (trouble := _build(progress)):
        return Unavailable(trouble)
    return find()


def _of_envtest(folder: Path, source: str) -> Assets | Unavailable:
    """Read an envtest directory, which usually has no controller-manager."""
    absent = [name for name in ("etcd", "kube-apiserver") if _program(folder, name) is None]
    if absent:
        return Unavailable(f"{source} is {folder}, which has no {' and no '.join(absent)}")
    controller_manager = _program(folder, "kube-controller-manager")
    return Assets(folder / "etcd", folder / "kube-apiserver", controller_manager, _kubectl(folder), source)


def _built() -> Assets | None:
    """Return the binaries from e2e/cluster/binaries, or None if any is missing."""
    etcd, kubernetes = _cache()
    programs = etcd / "etcd", kubernetes / "kube-apiserver", kubernetes / "kube-controller-manager"
    if not all(os.access(program, os.X_OK) for program in programs):
        return None
    return Assets(*programs, _kubectl(kubernetes), "e2e/cluster/binaries")


def _fetch(progress: Callable[[str], None]) -> bool:
    wanted = published.files()
    if not wanted:
        return False
    try:
        published.fetch(wanted, _fetched(), progress)
    except published.NotFetched as error:
        progress(f"download failed, using e2e/cluster/binaries: {error}")
        return False
    return True


def _build(progress: Callable[[str], None]) -> str:
    """Run e2e/cluster/binaries and return its error output, or an empty string."""
    command = [sys.executable, str(_BINARIES), *_MODULES, "--only", "etcd,kube-apiserver,kube-controller-manager"]
    said: list[str] = []
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as build:
        assert build.stderr is not None
        for line in build.stderr:
            said.append(line.rstrip())
            progress(line.rstrip())
    return "\n".join(said[-20:]) if build.returncode else ""


def _cache() -> list[Path]:
    """Return each module's bin directory."""
    command = [sys.executable, str(_BINARIES), *_MODULES, "--where"]
    return [Path(line) for line in subprocess.run(command, capture_output=True, text=True, check=True).stdout.split()]


def _fetched() -> Path:
    return _cache()[0].parents[1] / f"envtest-{published.VERSION}-{published.here()}"


def _kubectl(folder: Path) -> Path | None:
    on_path = shutil.which("kubectl")
    return _program(folder, "kubectl") or (Path(on_path) if on_path else None)


def _program(folder: Path, name: str) -> Path | None:
    return folder / name if os.access(folder / name, os.X_OK) else None
