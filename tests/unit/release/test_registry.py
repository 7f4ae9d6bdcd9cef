"""The default image of a published chart."""

import shutil
from pathlib import Path

import pytest
import yaml

from charts.helm import CHART
from release.artefacts import set_default_registry
from release.source import ReleaseError, Source


def test_only_the_image_repository_changes(tmp_path: Path) -> None:
    values = tmp_path / "charts" / CHART.name / "values.yaml"
    values.parent.mkdir(parents=True)
    shutil.copy(CHART / "values.yaml", values)
    expected = yaml.safe_load(values.read_text())
    expected["image"]["repository"] = "registry.example:5000/acme/incident-commander"

    set_default_registry(Source(tmp_path, "commit", 0), "registry.example:5000/acme")

    assert yaml.safe_load(values.read_text()) == expected


@pytest.mark.parametrize("registry", ["oci://ghcr.io/acme", "ghcr.io/Acme", "ghcr.io/acme/"])
def test_an_invalid_registry_is_rejected(tmp_path: Path, registry: str) -> None:
    with pytest.raises(ReleaseError, match="invalid registry"):
        set_default_registry(Source(tmp_path, "commit", 0), registry)
