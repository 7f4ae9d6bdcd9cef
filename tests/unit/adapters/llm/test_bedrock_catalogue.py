"""A region alone stands for a few models, each with its price."""

from decimal import Decimal

import pytest

from incident_commander._adapters.llm import DRIVERS
from incident_commander._adapters.llm.bedrock_catalogue import (
    find_price,
    get_default_models,
    list_preferred_models,
    strip_profile_prefix,
)
from incident_commander.errors import ConfigurationError

TASKS = ("classify", "hypotheses", "explain", "summary", "translate")


@pytest.mark.parametrize(
    ("region", "small", "claude"),
    [
        ("us-east-1", "us.amazon.nova-micro-v1:0", "us.anthropic.claude-haiku-5-5"),
        ("eu-central-1", "eu.amazon.nova-micro-v1:0", "eu.anthropic.claude-haiku-5-5"),
        ("eu-west-2", "amazon.nova-micro-v1:0", "eu.anthropic.claude-haiku-5-5"),
        ("ap-south-1", "apac.amazon.nova-micro-v1:0", None),
        ("us-gov-west-1", "amazon.nova-micro-v1:0", None),
    ],
)
def test_nothing_leaves_the_geography_of_a_region(region: str, small: str, claude: str | None) -> None:
    found = get_default_models({"region": region})
    assert found["micro"]["model"] == small
    assert found.get("claude", {}).get("model") == claude
    for options in found.values():
        assert find_price(options["model"], region) == DRIVERS["bedrock"].make(options).price


def test_what_is_easy_goes_to_the_cheapest() -> None:
    costs = {
        name: find_price(one["model"]).of(1000, 100)
        for name, one in get_default_models({"region": "eu-west-1"}).items()
    }  # type: ignore[union-attr]
    assert list_preferred_models("classify")[0] == min(costs, key=costs.__getitem__)
    assert all(set(list_preferred_models(task)) <= costs.keys() for task in TASKS)


def test_a_profile_costs_what_its_model_does_or_a_little_more() -> None:
    assert strip_profile_prefix("eu.amazon.nova-pro-v1:0") == "amazon.nova-pro-v1:0"
    assert find_price("us.amazon.nova-pro-v1:0") == find_price("amazon.nova-pro-v1:0")
    assert find_price("eu.anthropic.claude-haiku-5-5").input == Decimal("0.11")  # type: ignore[union-attr]
    assert find_price("global.anthropic.claude-haiku-5-5").input == Decimal("0.10")  # type: ignore[union-attr]
    assert find_price("somebody.else-v1:0") is None


@pytest.mark.parametrize(
    ("model", "region", "listed"),
    [
        ("eu.amazon.nova-pro-v1:0", "", "1.05"),
        ("eu.amazon.nova-pro-v1:0", "eu-central-1", "1.05"),
        ("eu.amazon.nova-lite-v1:0", "eu-south-1", "0.096"),
        ("amazon.nova-micro-v1:0", "eu-west-2", "0.049"),
        ("apac.amazon.nova-pro-v1:0", "ap-southeast-1", "1.08"),
        ("us.amazon.nova-2-lite-v1:0", "us-east-1", "0.33"),
    ],
)
def test_nova_is_charged_at_its_regional_price(model: str, region: str, listed: str) -> None:
    assert Decimal(listed) <= find_price(model, region).input <= Decimal(listed) * Decimal("1.03")


@pytest.mark.parametrize("region", ["ca-central-1", "sa-east-1", "il-central-1", "me-south-1", "eusc-de-east-1"])
def test_region_without_default_models_is_rejected(region: str) -> None:
    with pytest.raises(ConfigurationError, match="set model"):
        get_default_models({"region": region})


def test_effort_applies_to_claude_only() -> None:
    models = get_default_models({"region": "us-east-1", "effort": "low"})
    assert [name for name, options in models.items() if "effort" in options] == ["claude"]
