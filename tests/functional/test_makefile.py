"""The Makefile's help, virtualenv and image targets, with scripts in place of Python and the container engines."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

MAKEFILE = Path(__file__).parents[2] / "Makefile"


@pytest.fixture
def make(tmp_path):
    def run(scripts, *arguments):
        inputs = dict.fromkeys(["pyproject.toml", "requirements/bootstrap.txt", "requirements/dev.txt"], "")
        for name, script in (inputs | scripts).items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(f'#!/bin/sh\necho "{name} $*" >&2\n{script}\n')
            (tmp_path / name).chmod(0o755)
        command, env = ["make", "-f", MAKEFILE, *arguments], {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
        env["INCIDENT_COMMANDER_CLUSTER"] = str(tmp_path / "cluster")
        return subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True, check=False)

    return run


@pytest.mark.parametrize(
    ("files", "is_recreated"),
    [
        ({".venv/bin/python": ""}, True),
        ({".venv/bin/python": "exit 1", ".venv/bin/pip": "exit 1", ".venv/.installed": ""}, True),
        ({".venv/bin/python": "", ".venv/bin/pip": ""}, False),
    ],
)
def test_only_a_broken_virtualenv_is_recreated(make, files, is_recreated):
    assert ("python3 -m venv --clear" in make({"python3": "", **files}, "venv").stderr) is is_recreated


def test_the_missing_venv_package_is_named(make):
    python = f"""exec "{sys.executable}" -c "import sys; sys.modules['ensurepip'] = None; $2" """
    assert f"apt install python3.{sys.version_info.minor}-venv" in make({"python3": python}, "venv").stderr


@pytest.mark.parametrize(
    ("running", "expected"),
    [
        ("docker", "docker build --tag a --platform=linux/amd64 "),
        ("podman", "podman build --tag a --platform=linux/amd64 "),
        ("neither", "needs a running Docker or Podman"),
    ],
)
def test_the_image_is_built_for_the_requested_platform(make, running, expected):
    scripts = {"uname": "echo arm64", "docker": "exit 1", "podman": "exit 1", running: ""}
    assert expected in make(scripts, "image", "IMAGE=a", "PLATFORM=linux/amd64").stderr


def test_podman_is_not_run_beside_the_local_cluster(make):
    scripts = {"uname": "echo arm64", "docker": "exit 1", "podman": "", "cluster/pids/kubelet.pid": ""}
    errors = make(scripts, "image", "PLATFORM=linux/amd64").stderr
    assert "make cluster-down" in errors
    assert "podman info" not in errors


def test_help_lists_some_of_the_targets_in_help_all(make):
    common, every = (set(re.findall(r"^  make (\S+) +\w", make({}, *goal).stdout, re.M)) for goal in ([], ["help-all"]))
    assert {"demo", "test", "help-all"} < common < every
