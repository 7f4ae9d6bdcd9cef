"""Which versions of Kubernetes are supported is said on one page, as the chart and the tests have them."""

import re

import yaml

from tests.functional.docs.blocks import PAGES, ROOT

_SAID = re.compile(r"Kubernetes (1\.\d+) or newer(?: \(tested on (1\.\d+)\))?")


def test_supported_versions_are_said_once_and_are_the_right_ones() -> None:
    said = {page.name: found for page in PAGES if (found := _SAID.findall(page.read_text()))}
    assert list(said) == ["install.md"]
    ((oldest, tested),) = said["install.md"]
    chart = yaml.safe_load((ROOT / "charts" / "incident-commander" / "Chart.yaml").read_text())
    assert chart["kubeVersion"] == f">={oldest}.0-0"
    module = (ROOT / "e2e" / "cluster" / "modules" / "kubernetes" / "go.mod").read_text()
    assert f"k8s.io/kubernetes v{tested}." in module
