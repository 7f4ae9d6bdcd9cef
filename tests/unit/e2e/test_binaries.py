"""e2e/cluster/binaries prefers a cached build, then conda-forge, then the compiler."""

import subprocess
import sys
from pathlib import Path

import pytest

SCRIPT = Path(__file__).resolve().parents[3] / "e2e" / "cluster" / "binaries"
INSTALL = 'mkdir -p "$3/bin"; echo prebuilt > "$3/bin/helm"; chmod +x "$3/bin/helm"'
COMPILE = 'while [ "$1" != -o ]; do shift; done; echo compiled > "$2"; chmod +x "$2"'


def get_helm(home: Path, *options: str, **tools: str) -> str:
    """Run the script with fake tools as its whole PATH, and return the content of the binary it selects."""
    for name, script in tools.items():
        (home / name).write_text(f"#!/bin/sh\nPATH=/usr/bin:/bin\n{script}\n")
        (home / name).chmod(0o755)
    env = {"PATH": str(home), "XDG_CACHE_HOME": str(home)}
    directory = subprocess.check_output([sys.executable, SCRIPT, "helm", *options], env=env, text=True)
    return (Path(directory.strip()) / "helm").read_text().strip()


def test_a_package_is_preferred_to_compiling_and_installed_once(tmp_path: Path) -> None:
    assert get_helm(tmp_path, micromamba=INSTALL, go=COMPILE) == "prebuilt"
    assert get_helm(tmp_path, micromamba="exit 1") == get_helm(tmp_path, "--where") == "prebuilt"


@pytest.mark.parametrize("tools", [{}, {"conda": f"{INSTALL}; exit 1"}, {"micromamba": 'mkdir -p "$3/bin"'}])
def test_a_missing_failed_or_empty_installation_falls_back_to_compiling(tmp_path: Path, tools: dict[str, str]) -> None:
    assert get_helm(tmp_path, go=COMPILE, **tools) == "compiled"


def test_a_compiled_build_takes_precedence(tmp_path: Path) -> None:
    get_helm(tmp_path, micromamba=INSTALL)
    assert get_helm(tmp_path, "--compile", go=COMPILE) == get_helm(tmp_path) == "compiled"
