"""Packaging of the console's pages, with the real build configuration and a fake npm."""

import json
import shutil
import tarfile
import zipfile
from pathlib import Path

import pytest
from hatchling.builders.sdist import SdistBuilder
from hatchling.builders.wheel import WheelBuilder

from release.npm_sbom import add_npm_packages
from release.pages import PAGES, REQUIRE_PAGES
from release.source import ROOT


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    root = tmp_path / "project"
    copied = ("pyproject.toml", "README.md", "LICENSE", ".gitignore", "release/pages.py", "console/.npmrc")
    empty = (
        "docs/reference/a.md",
        "CHANGELOG.md",
        "crds/a",
        "runbooks/a",
        "operator/incident_commander/__init__.py",
        "console/node_modules/eslint",
    )
    for name in (*copied, *empty):
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes((ROOT / name).read_bytes() if name in copied else b"")
    (root / "console/index.html").write_text("first")
    write_program(root, "node", "echo v24.1.0")
    rm, mkdir, cp = map(shutil.which, ("rm", "mkdir", "cp"))
    write_program(root, "npm", f"{rm} -rf node_modules; {mkdir} -p ../{PAGES}; {cp} index.html ../{PAGES}")
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.delenv(REQUIRE_PAGES, raising=False)
    return root


def write_program(project: Path, name: str, script: str) -> None:
    project.with_name(name).write_text(f"#!/bin/sh\n{script}\n")
    project.with_name(name).chmod(0o755)


def build_and_read_page(project: Path) -> str | None:
    (wheel,) = WheelBuilder(str(project)).build(versions=["standard"])
    with zipfile.ZipFile(wheel) as archive:
        page = zipfile.Path(archive, "incident_commander/_processes/console/static/index.html")
        return page.read_text() if page.exists() else None


def test_wheel_has_current_pages_and_development_packages_survive(project: Path) -> None:
    assert build_and_read_page(project) == "first"
    (project / "console/index.html").write_text("second")
    assert build_and_read_page(project) == "second"
    assert (project / "console/node_modules/eslint").exists()


def test_sdist_installs_without_node(project: Path, tmp_path: Path) -> None:
    (sdist,) = SdistBuilder(str(project)).build()
    with tarfile.open(sdist) as archive:
        archive.extractall(tmp_path / "sdist", filter="data")
    (extracted,) = (tmp_path / "sdist").iterdir()
    project.with_name("node").unlink()
    assert not (extracted / "console/node_modules").exists()
    assert WheelBuilder(str(extracted)).config.dependencies == []
    assert build_and_read_page(extracted) == "first"
    with zipfile.ZipFile(next(extracted.glob("dist/*.whl"))) as wheel:
        assert "incident_commander/data/docs/reference/a.md" in wheel.namelist()
        assert "incident_commander/data/CHANGELOG.md" in wheel.namelist()


def test_npm_failure_omits_outdated_pages_and_fails_a_release(project: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    build_and_read_page(project)
    (project / "console/index.html").write_text("second")
    write_program(project, "npm", "exit 1")
    assert build_and_read_page(project) is None
    monkeypatch.setenv(REQUIRE_PAGES, "1")
    with pytest.raises(Exception, match=r"`npm ci .*` failed"):
        build_and_read_page(project)


def test_editable_install_builds_no_pages(project: Path) -> None:
    list(WheelBuilder(str(project)).build(versions=["editable"]))
    assert not (project / PAGES).exists()


@pytest.mark.parametrize(("version", "needed"), [("22.12.0", 1), ("24.0.0", 0), ("25.1.0", 1), ("26.0.0", 0)])
def test_node_is_requested_only_if_unsupported(project: Path, version: str, needed: int) -> None:
    write_program(project, "node", f"echo v{version}")
    assert len(WheelBuilder(str(project)).config.dependencies) == needed


def test_sbom_lists_shipped_npm_packages(tmp_path: Path) -> None:
    path = tmp_path / "sbom.json"
    sbom = {"metadata": {"component": {"bom-ref": "root"}}, "components": [], "dependencies": [{"ref": "root"}]}
    path.write_text(json.dumps(sbom))
    add_npm_packages(path, ROOT / "console/package-lock.json")
    components = {component["name"]: component for component in json.loads(path.read_text())["components"]}
    assert components.keys() >= {"react", "scheduler", "three"}
    assert not components.keys() & {"vite", "eslint"}
    assert components["@tanstack/query-core"]["purl"].startswith("pkg:npm/%40tanstack/query-core@")
