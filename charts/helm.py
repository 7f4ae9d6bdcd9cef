"""Helm wrapper. Uses $HELM, the binary from e2e/cluster/binaries, or helm on PATH, in that order."""

import os
import shutil
import subprocess
import sys
from collections.abc import Mapping, Sequence
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
CHART = ROOT / "charts" / "incident-commander"
NAMESPACE = "incident-commander"
_BINARIES = ROOT / "e2e" / "cluster" / "binaries"


class HelmError(Exception):
    """Helm is not installed, or a Helm command failed."""


@cache
def program() -> Path:
    """Return the path to Helm. Raises HelmError with installation instructions if it is missing."""
    if configured := os.environ.get("HELM"):
        return Path(configured)
    result = subprocess.run(
        [sys.executable, str(_BINARIES), "helm", "--where"], capture_output=True, text=True, check=True
    )
    built = Path(result.stdout.strip()) / "helm"
    if os.access(built, os.X_OK):
        return built
    if on_path := shutil.which("helm"):
        return Path(on_path)
    raise HelmError("there is no helm: `e2e/cluster/binaries helm` builds it (minutes, once), or set HELM")


def helm(*arguments: str, env: Mapping[str, str] | None = None, seconds: float = 120) -> str:
    """Run Helm and return its stdout. Raises HelmError with its output on failure."""
    result = subprocess.run(
        [str(program()), *arguments],
        capture_output=True,
        text=True,
        check=False,
        env={**os.environ, **(env or {})},
        timeout=seconds,
    )
    if result.returncode:
        raise HelmError(f"helm {' '.join(arguments[:3])}: {result.stderr.strip() or result.stdout.strip()}")
    return result.stdout


def template(*arguments: str, values: Sequence[Path] = (), chart: Path = CHART, namespace: str = NAMESPACE) -> str:
    """Render the chart's manifests, including hooks."""
    files = [part for file in values for part in ("--values", str(file))]
    return helm("template", "incident-commander", str(chart), "--namespace", namespace, *files, *arguments)
