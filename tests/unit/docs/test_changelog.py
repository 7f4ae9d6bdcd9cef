"""The changelog has the step for every setting that the product refuses or ignores."""

import json
import re
from pathlib import Path

import yaml

from incident_commander.api.removed_settings import REMOVED_SETTINGS

ROOT = Path(__file__).resolve().parents[3]
CHANGELOG = (ROOT / "CHANGELOG.md").read_text()


def test_the_patch_deletes_the_removed_policy_settings_and_nothing_else() -> None:
    (patch,) = re.findall(r"kubectl patch rpol NAME --type=merge -p '([^']+)'", CHANGELOG)
    values = {}
    for name, value in json.loads(patch)["spec"].items():
        values |= {f"{name}.{key}": inner for key, inner in value.items()} if isinstance(value, dict) else {name: value}
    assert values == dict.fromkeys(REMOVED_SETTINGS)


def test_every_removed_chart_value_has_a_step() -> None:
    removed = yaml.safe_load((ROOT / "charts/incident-commander/files/removed-values.yaml").read_text())
    assert removed
    assert [name for name in removed if f"`{name}`" not in CHANGELOG] == []
