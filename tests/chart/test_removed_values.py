"""The chart refuses a removed value with its upgrade step, instead of ignoring it."""

import json

import pytest

from charts.helm import HelmError, template
from generators.chart_schema import REMOVED


@pytest.mark.parametrize("value", [True, False, "", {"name": "hook"}])
def test_one_message_has_the_step_of_every_removed_value(value):
    with pytest.raises(HelmError) as refusal:
        template(*(f"--set-json={path}={json.dumps(value)}" for path in REMOVED))
    assert [path for path, step in REMOVED.items() if f"{path}: {step}" not in str(refusal.value)] == []


def test_only_the_values_that_are_set_are_named():
    with pytest.raises(HelmError, match="set preset: observe") as refusal:
        template("--set=executor.readOnly=true")
    assert [path for path in REMOVED if f"{path}:" in str(refusal.value)] == ["executor.readOnly"]


def test_reused_values_have_no_preset_and_still_get_their_steps():
    with pytest.raises(HelmError, match=r"detector\.enabled: "):
        template("--set=preset=null,detector.enabled=false")
    with pytest.raises(HelmError, match="preset is not set"):
        template("--set=preset=null")


def test_listed_fields_are_not_ignored_while_their_action_is_disabled():
    fields = {"clusters.postgresql.cnpg.io": {"fields": ["/spec/instances"]}}
    with pytest.raises(HelmError, match=r"actions\.SetField=true"):
        template(f"--set-json=customResourceFields={json.dumps(fields)}")
