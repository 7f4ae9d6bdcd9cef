"""Fixtures that render with real Helm and Kustomize. `python -m tests.rendering` prints the binaries' directory."""

import fcntl
import tempfile
from pathlib import Path

import pytest

from incident_commander._adapters.renderer.local import LocalRenderer
from release.render_tools import HELM, KUSTOMIZE
from tests.conda import install_packages


def install_tools() -> Path:
    with Path(tempfile.gettempdir(), "incident-commander-render-tools.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        return install_packages(f"kubernetes-helm=={HELM}", f"kustomize=={KUSTOMIZE}") / "bin"


@pytest.fixture(scope="session")
def render_tools() -> Path:
    return install_tools()


@pytest.fixture
def renderer(render_tools: Path) -> LocalRenderer:
    return LocalRenderer(render_tools)


if __name__ == "__main__":
    print(install_tools())
