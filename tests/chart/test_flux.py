"""The chart as Flux packages and renders it, and deploy/flux/. `make e2e-flux` runs the real controllers."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from charts.helm import CHART, NAMESPACE, ROOT, template
from tests.chart.conftest import Manifest
from tests.rendering import install_tools

FLUX = ROOT / "deploy" / "flux"
LABEL_VALUE = re.compile(r"[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?")


def parse(text: str) -> list[Manifest]:
    return [manifest for manifest in yaml.load_all(text, Loader=yaml.CSafeLoader) if manifest]


def read_release_spec(source: str) -> Manifest:
    (release,) = [m for m in parse((FLUX / f"{source}.yaml").read_text()) if m["kind"] == "HelmRelease"]
    return dict(release["spec"])


@pytest.fixture
def artifact(tmp_path: Path) -> Path:
    """A copy of the chart without symbolic links, like the artifact of a GitRepository."""

    def list_links(folder: str, names: list[str]) -> list[str]:
        return [name for name in names if Path(folder, name).is_symlink()]

    return shutil.copytree(CHART, tmp_path / CHART.name, ignore=list_links)


def test_a_git_artifact_has_every_crd_and_runbook(artifact: Path) -> None:
    rendered = parse(template("--include-crds", chart=artifact))
    for kind, folder in (("CustomResourceDefinition", "crds"), ("Runbook", "runbooks")):
        expected = [m for file in sorted((ROOT / folder).glob("*.yaml")) for m in parse(file.read_text())]
        actual = {m["metadata"]["name"]: m for m in rendered if m["kind"] == kind}
        assert actual == {m["metadata"]["name"]: m for m in expected}, "run `make generate`"


@pytest.mark.parametrize(
    ("version", "chart_label", "version_label"),
    [
        ("1.2.3", "incident-commander-1.2.3", "1.2.3"),
        ("1.2.3+0a1b2c3d4e5f", "incident-commander-1.2.3_0a1b2c3d4e5f", "1.2.3_0a1b2c3d4e5f"),
        # Both labels are cut directly after a separator.
        (f"1.2.3-{'a' * 37}+{'b' * 18}.c", f"incident-commander-1.2.3-{'a' * 37}", f"1.2.3-{'a' * 37}_{'b' * 18}"),
    ],
)
def test_any_version_gives_valid_labels(artifact: Path, version: str, chart_label: str, version_label: str) -> None:
    metadata = yaml.safe_load((artifact / "Chart.yaml").read_text())
    (artifact / "Chart.yaml").write_text(yaml.safe_dump(metadata | {"version": version, "appVersion": version}))
    rendered = parse(template(f"--values={CHART / 'examples/production.yaml'}", chart=artifact))
    owners = [*rendered, *(m["spec"]["template"] for m in rendered if m["kind"] in ("Deployment", "Job"))]
    labels = {label for owner in owners for label in owner["metadata"].get("labels", {}).items()}
    assert {value for key, value in labels if key == "helm.sh/chart"} == {chart_label}
    assert {value for key, value in labels if key == "app.kubernetes.io/version"} == {version_label}
    assert [value for _, value in labels if not LABEL_VALUE.fullmatch(value)] == []


def test_kustomize_accepts_what_the_helm_release_post_renders(tmp_path: Path) -> None:
    spec = read_release_spec("git")
    (tmp_path / "values.yaml").write_text(yaml.safe_dump(spec["values"]))
    hooks = ["--no-hooks"] if spec.get("postRenderStrategy") == "nohooks" else []
    (tmp_path / "rendered.yaml").write_text(template(*hooks, values=[tmp_path / "values.yaml"]))
    (tmp_path / "kustomization.yaml").write_text("resources: [rendered.yaml]\n")
    built = subprocess.run(
        [install_tools() / "kustomize", "build", tmp_path], capture_output=True, text=True, check=False
    )
    assert built.returncode == 0, built.stderr


def test_the_helm_releases_differ_only_in_their_source() -> None:
    git, oci = read_release_spec("git"), read_release_spec("oci")
    assert ROOT / git.pop("chart")["spec"]["chart"] == CHART
    del oci["chartRef"]
    assert git == oci
    assert git["targetNamespace"] == git["storageNamespace"] == NAMESPACE


def test_the_oci_source_selects_the_current_version() -> None:
    (source,) = [m for m in parse((FLUX / "oci.yaml").read_text()) if m["kind"] == "OCIRepository"]
    version = yaml.safe_load((CHART / "Chart.yaml").read_text())["version"]
    assert source["spec"]["ref"] == {"semver": f"{version.rpartition('.')[0]}.x"}
