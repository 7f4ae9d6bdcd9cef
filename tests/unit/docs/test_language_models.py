"""The manual has a working example of every type of language model, and the default limits."""

import re
from pathlib import Path

import pytest
import yaml

from incident_commander._adapters.llm import DRIVERS
from incident_commander._processes.runtime.language_models import parse_model_config
from incident_commander._reporting.llm.budget import DEFAULT
from incident_commander.errors import ConfigurationError

PAGE = (Path(__file__).parents[3] / "docs/reference/model-providers.md").read_text()


def shown() -> dict[str, dict[str, dict[str, object]]]:
    """All examples as one."""
    told: dict[str, dict[str, dict[str, object]]] = {"models": {}}
    for block in re.findall(r"```yaml\n(.*?)```", PAGE, re.DOTALL):
        one = yaml.safe_load(block)["languageModels"]
        told = {**told, **one, "models": {**told["models"], **one.get("models", {})}}
    for model in told["models"].values():
        model.pop("apiKeyFile", None)  # The chart replaces a Secret's name with a path.
    return told


def test_what_a_type_needs_and_nothing_else_is_missed() -> None:
    for name, one in shown()["models"].items():
        needs = DRIVERS[str(one["type"])].needs
        parse_model_config(yaml.safe_dump({"models": {name: {key: one[key] for key in ("type", *needs)}}}))
        for key in needs:
            with pytest.raises(ConfigurationError, match=f"{key} is missing"):
                parse_model_config(
                    yaml.safe_dump({"models": {name: {other: one[other] for other in one if other != key}}})
                )


def test_the_examples_work_together() -> None:
    told = shown()
    assert {one["type"] for one in told["models"].values()} == DRIVERS.keys()
    found = parse_model_config(yaml.safe_dump(told))
    assert set(found.routes["explain"]) == set(found.models) - {"aws-micro", "near", "titan"}
    assert found.routes["compare"] == ["near", "titan"]
    assert (found.limits.caps, found.limits.reserve) == (DEFAULT.caps, DEFAULT.reserve)
    assert found.guardrail is not None
