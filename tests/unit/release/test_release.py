"""A release is made of one commit, and of nothing else that lies around."""

import hashlib
import os
import subprocess
import sys
import tarfile
import zipfile
from collections.abc import Callable
from pathlib import Path

import pytest

from release import artefacts
from release.notes import notes
from release.source import ReleaseError, export_commit

SECONDS = 1_767_600_000
CHART = "charts/incident-commander"
PYPROJECT = """\
[build-system]
requires = ["hatchling"]
build-backend = "hatchling.build"
[project]
name = "incident-commander"
version = "1.2.3"
requires-python = ">=3.11"
[tool.hatch.build.targets.wheel]
packages = ["package"]
"""
FILES = {
    "pyproject.toml": PYPROJECT,
    "package/__init__.py": "",
    f"{CHART}/Chart.yaml": "{apiVersion: v2, name: incident-commander, version: 1.2.3}",
    f"{CHART}/templates/one.yaml": "{}",
}
Commit = Callable[..., None]


@pytest.fixture
def commit(tmp_path: Path) -> Commit:
    """Write files into a repository of the test's own, and commit them."""
    root = tmp_path / "project"
    who = {f"GIT_{role}_{what}": "a@b.example" for role in ("AUTHOR", "COMMITTER") for what in ("NAME", "EMAIL")}
    env = {**os.environ, **who, "GIT_COMMITTER_DATE": f"@{SECONDS} +0000", "GIT_CONFIG_GLOBAL": os.devnull}

    def git(*arguments: str) -> None:
        subprocess.run(["git", "-C", root, *arguments], env=env, check=True, capture_output=True)

    def run(subject: str, files: dict[str, str], tag: str = "") -> None:
        for path, text in files.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text)
        git("add", "--all")
        git("commit", "--quiet", "--message", subject)
        if tag:
            git("tag", tag)

    root.mkdir()
    git("init", "--quiet")
    return run


@pytest.fixture
def project(tmp_path: Path, commit: Commit) -> Path:
    commit("all: begin", FILES)
    return tmp_path / "project"


def made(part: Callable[..., Path], project: Path, to: Path) -> Path:
    to.mkdir()
    with export_commit(root=project) as source:
        return part(source, to)


def test_the_same_commit_gives_the_same_wheel_whatever_lies_beside_it(project: Path, tmp_path: Path) -> None:
    first = made(artefacts.wheel, project, tmp_path / "first")
    (project / "package" / "not_committed.py").write_text("")
    os.utime(project / "package" / "__init__.py", (1, 1))
    second = made(artefacts.wheel, project, tmp_path / "second")
    assert first.read_bytes() == second.read_bytes()
    assert "package/__init__.py" in zipfile.ZipFile(first).namelist()


def test_a_chart_keeps_no_time_but_that_of_the_commit(project: Path, tmp_path: Path) -> None:
    """Helm before 4 writes the time of packing: two archives made within a second would be the same by chance."""
    packed = tmp_path / "packed.tgz"
    for name, when in (("first", 5), ("second", 6)):
        os.utime(project / CHART / "Chart.yaml", (when, when))
        with tarfile.open(packed, "w:gz") as tar:
            tar.add(project / CHART, arcname="incident-commander")
        artefacts.without_times(packed, tmp_path / name, SECONDS)
    assert (tmp_path / "first").read_bytes() == (tmp_path / "second").read_bytes()
    with tarfile.open(tmp_path / "first") as tar:
        assert {member.mtime for member in tar} == {SECONDS}
        assert tar.extractfile("incident-commander/templates/one.yaml").read() == b"{}"


def test_a_folder_without_commits_is_refused_with_the_words_of_git(tmp_path: Path) -> None:
    with pytest.raises(ReleaseError, match="not a git repository"), export_commit(root=tmp_path):
        pass


def test_checksums_are_those_of_all_files_but_their_own(tmp_path: Path) -> None:
    (tmp_path / "b").write_bytes(b"2")
    (tmp_path / "a").write_bytes(b"1")
    artefacts.checksums(tmp_path)
    lines = artefacts.checksums(tmp_path).read_text().splitlines()
    assert lines == [f"{hashlib.sha256(text).hexdigest()}  {name}" for name, text in (("a", b"1"), ("b", b"2"))]


class TestNotes:
    def test_they_list_what_users_get_since_the_last_tag_by_component(self, project: Path, commit: Commit) -> None:
        commit("planning: old", {"operator/a.py": "1"}, tag="v1.2.2")
        commit("planning: read: twice", {"operator/a.py": "2"})
        commit("Mend the chart", {f"{CHART}/values.yaml": "{}"})
        commit("tests: be quick", {"tests/a.py": "1"})
        commit("crds: say more", {"crds/a.yaml": "1"}, tag="v1.2.3")
        lines = [line.partition(" (")[0] for line in notes(project).splitlines() if line]
        assert lines == [
            "Changes since v1.2.2, by component. CHANGELOG.md has the upgrade steps.",
            *("## crds", "- say more"),
            *("## other", "- Mend the chart"),
            *("## planning", "- read: twice"),
        ]

    def test_without_an_earlier_tag_it_is_the_first_release(self, project: Path, commit: Commit) -> None:
        commit("crds: say more", {"crds/a.yaml": "1"}, tag="v1.2.3")
        assert notes(project) == "First release.\n"


def test_a_tag_of_another_version_is_refused_before_anything_is_made(tmp_path: Path) -> None:
    command = [sys.executable, "-m", "release", "--tag=v99.0.0", f"--to={tmp_path / 'dist'}"]
    ran = subprocess.run(command, cwd=Path(__file__).resolve().parents[3], capture_output=True, text=True, check=False)
    assert ran.returncode == 1
    assert "the tag is v99.0.0, and pyproject.toml has version" in ran.stderr
    assert not (tmp_path / "dist").exists()
