"""Nothing about the chart is written down twice: what is made of it, or in it of the project, says the same."""

import json
import tarfile
import tomllib
from pathlib import Path

import pytest
import yaml

from charts.helm import CHART, ROOT, helm, template
from generators import chart_schema, chart_values, manifests
from incident_commander._cli.work.crds import load_shipped_crds
from incident_commander.api.disabled_actions import DISABLED_ACTIONS
from incident_commander.api.plan import ActionName
from tests.chart.conftest import Manifest

VALUES = yaml.safe_load((CHART / "values.yaml").read_text())
SCHEMA = json.loads((CHART / "values.schema.json").read_text())


def test_deploy_is_what_the_chart_renders() -> None:
    assert manifests.stored() == manifests.wanted(), "run `make manifests`"


def test_the_table_of_values_is_that_of_values_yaml() -> None:
    readme = (CHART / "README.md").read_text()
    assert readme == chart_values.with_table(readme, (CHART / "values.yaml").read_text()), "run `make manifests`"
    assert "`prometheus.url`" in readme


def test_the_default_actions_are_those_of_the_presets() -> None:
    disabled = {action for action, is_enabled in VALUES["actions"].items() if not is_enabled}
    assert disabled == DISABLED_ACTIONS, "run `make manifests`"


def test_a_value_without_a_description_is_noticed() -> None:
    with pytest.raises(ValueError, match=r"line 2: image.tag has no"):
        chart_values.rows("image:\n  tag: a\n")


def test_the_schema_knows_every_value_and_no_other() -> None:
    def compare(schema: Manifest, values: Manifest, path: str) -> None:
        if "properties" in schema:
            known = {key for key in schema["properties"] if f"{path}.{key}" not in removed}
            assert known - {"global"} == values.keys(), path
            assert schema["additionalProperties"] is False, path
            for key, value in values.items():
                if isinstance(value, dict):
                    compare(schema["properties"][key], value, f"{path}.{key}")

    removed = {f"values.{path}" for path in (*chart_schema.REMOVED, "fixProposals")}
    compare(SCHEMA, VALUES, "values")


def test_chart_and_program_have_one_version() -> None:
    chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    assert chart["version"] == chart["appVersion"] == project["version"]


def test_the_setup_hook_knows_every_crd() -> None:
    manifests = [m for m in yaml.safe_load_all(template()) if m]
    rules = [r for m in manifests if m["metadata"]["name"] == "incident-commander-setup" for r in m.get("rules", [])]
    (named,) = [
        r["resourceNames"] for r in rules if r["resources"] == ["customresourcedefinitions"] and "get" in r["verbs"]
    ]
    assert named == [crd["metadata"]["name"] for crd in load_shipped_crds()]


def test_the_actions_are_those_of_the_catalogue() -> None:
    needs = yaml.safe_load((CHART / "files" / "actions.yaml").read_text())
    assert needs.keys() == VALUES["actions"].keys() == {action.value for action in ActionName}
    assert needs["Escalate"] == []


def test_the_schema_has_the_options_of_each_destination() -> None:
    assert chart_schema.with_removed_values(chart_schema.with_products(SCHEMA)) == SCHEMA, "run `make manifests`"


def test_a_package_carries_the_projects_own_crds_and_runbooks(tmp_path: Path) -> None:
    helm("package", str(CHART), "--destination", str(tmp_path))
    (archive,) = tmp_path.glob("*.tgz")
    with tarfile.open(archive) as tar:
        tar.extractall(tmp_path, filter="data")
    for folder, inside in (("crds", "crds"), ("runbooks", "files/runbooks")):
        ours = {file.name: file.read_bytes() for file in (ROOT / folder).glob("*.yaml")}
        packed = {f.name: f.read_bytes() for f in (tmp_path / "incident-commander" / inside).glob("*.yaml")}
        assert packed == ours, "run `make generate`"


def test_every_built_in_runbook_is_a_resource(rendered: list[Manifest]) -> None:
    ours = [d for f in (ROOT / "runbooks").glob("*.yaml") for d in yaml.safe_load_all(f.read_text()) if d]
    shipped = [m for m in rendered if m["kind"] == "Runbook"]
    assert sorted(m["metadata"]["name"] for m in shipped) == sorted(m["metadata"]["name"] for m in ours)
