"""Prices of known Amazon Bedrock models, and the default models for each task.

Prices are from public price lists of 22 December 2026, and options override them. For current prices, see
https://aws.amazon.com/bedrock/pricing/. Outside us-east-1 and GovCloud, Nova uses inference profiles:
https://docs.aws.amazon.com/bedrock/latest/userguide/inference-profiles-support.html.
"""

import re
from collections.abc import Mapping
from datetime import date
from decimal import Decimal

from incident_commander._adapters.llm import asking_aws
from incident_commander._adapters.llm.priced import DEFAULT_REASONING_TOKENS, REASONING
from incident_commander._core.ports import Options, Price
from incident_commander.errors import ConfigurationError

PRICED = date(2026, 12, 22)
_PRICES = {
    "amazon.nova-micro-v1:0": ("0.035", "0.14"),
    "amazon.nova-lite-v1:0": ("0.06", "0.24"),
    "amazon.nova-pro-v1:0": ("0.80", "3.20"),
    "amazon.nova-2-lite-v1:0": ("0.30", "2.50"),
    "amazon.titan-embed-text-v2:0": ("0.02", "0"),
    "anthropic.claude-haiku-5-5": ("0.10", "0.50", "0.01", "0.125"),
    "anthropic.claude-sonnet-5-5": ("2", "10", "0.1", "2.5"),
    "anthropic.claude-opus-5-5": ("4", "20", "0.2", "5"),
}
"""Input and output prices in us-east-1. Models that are sent cache points also have cache read and write prices."""
_GEOGRAPHY = re.compile(r"(us-gov|us|eu|apac|jp|au|ca|global)\.")
_GEOGRAPHIC_PREMIUM = Decimal("1.1")
"""Price multiplier for newer models on geographic inference profiles."""
_NOVA_PREMIUMS = {
    "eu-north-1": "1.09",
    "eu-south-1": "1.63",
    "eu-south-2": "1.12",
    "eu-west-1": "1.15",
    "eu-west-2": "1.42",
    "eu-west-3": "1.49",
    "eu": "1.32",
    "ap": "1.35",
    "ca": "1.07",
    "il": "1.25",
    "us-gov": "1.2",
    "us-west-1": "1.29",
}
"""Nova's price multiplier by the first matching prefix of the calling region. Asia Pacific has its highest price."""
_REGIONS = {
    "us.": "us-east-1 us-east-2 us-west-1 us-west-2",
    "eu.": "eu-central-1 eu-central-2 eu-north-1 eu-south-1 eu-south-2 eu-west-1 eu-west-3",
    "apac.": "ap-east-2 ap-northeast-1 ap-northeast-2 ap-south-1 ap-southeast-1 ap-southeast-2 ap-southeast-3 "
    "ap-southeast-4 ap-southeast-5 ap-southeast-7",
    "": "eu-west-2 me-central-1 us-gov-west-1",
}
"""Regions with default models, by Nova's profile prefix; without a prefix Nova runs in the region itself.

Based on https://docs.aws.amazon.com/bedrock/latest/userguide/models-regions.html of February 2026.
"""

SORTS, COMPARES, EXPLAINS, CLAUDE = "micro", "lite", "pro", "claude"
_MODELS = {
    SORTS: "amazon.nova-micro-v1:0",
    COMPARES: "amazon.nova-lite-v1:0",
    EXPLAINS: "amazon.nova-pro-v1:0",
    CLAUDE: "anthropic.claude-haiku-5-5",
}
_BY_TASK = {
    "classify": (SORTS, COMPARES),
    "hypotheses": (COMPARES, CLAUDE, EXPLAINS),
    "translate": (COMPARES, CLAUDE),
    "summary": (COMPARES, CLAUDE, EXPLAINS),
    "investigate": (CLAUDE, EXPLAINS, COMPARES),
    "explain": (CLAUDE, EXPLAINS, COMPARES),
}
"""Claude precedes Nova Pro where available, because it costs a sixth as much."""


def strip_profile_prefix(model: str) -> str:
    """Return the model ID without its inference profile prefix."""
    return _GEOGRAPHY.sub("", model, count=1) if _GEOGRAPHY.match(model) else model


def find_price(model: str, region: str = "") -> Price | None:
    """Return the model's price, or None if it is unknown. ``region`` defaults to the profile's geography."""
    prices = _PRICES.get(strip_profile_prefix(model))
    if prices is None:
        return None
    geography = model.removesuffix(strip_profile_prefix(model))
    has_premium = geography not in ("", "global.") and not re.search("nova-(micro|lite|pro)", model)
    multiplier = _GEOGRAPHIC_PREMIUM if has_premium else Decimal(1)
    if "amazon.nova" in model:
        premiums = (premium for prefix, premium in _NOVA_PREMIUMS.items() if (region or geography).startswith(prefix))
        multiplier *= Decimal(next(premiums, 1))
    input_price, output_price, *cache_prices = (Decimal(price) * multiplier for price in prices)
    return Price(input_price, output_price, PRICED, Decimal(0), *cache_prices)


def default_reasoning_tokens(model: str) -> int:
    """Return the extra output tokens for a model that reasons by default, as Nova does before a call, or 0."""
    return DEFAULT_REASONING_TOKENS if re.search(r"anthropic\.claude-[a-z]+-5|amazon\.nova", model) else 0


def get_default_models(options: Options) -> Mapping[str, Options]:
    """Return the default models of a region by name. Raises ``ConfigurationError`` if it has none."""
    region = asking_aws.get_region(options)
    prefix = next((prefix for prefix, regions in _REGIONS.items() if region in regions.split()), None)
    if prefix is None:
        raise ConfigurationError(
            f"region is {region!r}, which has no default models; use a region such as eu-central-1, or set model to "
            "an ID from `aws bedrock list-inference-profiles`"
        )
    nova = {name: value for name, value in options.items() if name not in REASONING}
    models = {name: {**nova, "model": prefix + _MODELS[name]} for name in (SORTS, COMPARES, EXPLAINS)}
    if region == "me-central-1":  # Nova Micro would leave the geography
        del models[SORTS]
    if prefix == "us." or region.startswith("eu-"):  # elsewhere Claude would leave the geography
        models[CLAUDE] = {**options, "model": f"{region[:2]}.{_MODELS[CLAUDE]}"}
    return models


def list_preferred_models(task: str) -> tuple[str, ...]:
    """Return the default model names for a task in order of preference."""
    return _BY_TASK[task]
