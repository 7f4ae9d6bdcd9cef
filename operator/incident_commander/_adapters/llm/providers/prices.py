"""Prices from the options, or from the list that is bundled with genai-prices. The list is never downloaded."""

from dataclasses import replace
from datetime import UTC, datetime
from decimal import Decimal

lazy from genai_prices import Usage, calc_price
lazy from genai_prices.types import TieredPrices

from incident_commander._adapters.llm.price import PRICES, get_price
from incident_commander._adapters.llm.providers.table import Provider
from incident_commander._core.ports import Options, Price
from incident_commander.errors import ConfigurationError

_CACHE_WRITE_PREMIUM = Decimal("1.25")
"""The price of a cache write relative to other input, at the providers that charge for it."""


def find_price(provider: Provider, options: Options) -> Price:
    """Return the model's price. Raises ``ConfigurationError`` if it is unknown, because the caps need one."""
    if options.keys() & PRICES.keys():
        price = get_price({"priceDate": datetime.now(UTC).date().isoformat(), **options})
        return price if provider.is_self_hosted else replace(price, cache_write=price.input * _CACHE_WRITE_PREMIUM)
    if provider.is_self_hosted:
        raise ConfigurationError("inputPrice is missing; set inputPrice and outputPrice, to 0 if the model is free")
    if listed := _look_up(provider.price_list, options["model"]):
        return listed
    raise ConfigurationError(
        f"no price is known for the {provider.name} model {options['model']!r}; correct the name, or set inputPrice "
        "and outputPrice in US dollars per million tokens"
    )


def _look_up(price_list: str, model: str) -> Price | None:
    """Return the listed price. Higher tiers begin at 100,000 prompt tokens, which no task reaches."""
    try:
        listed = calc_price(Usage(), model, provider_id=price_list).model_price
    except LookupError:
        return None
    input_price, output_price, cache_read, cache_write = (
        price.base if isinstance(price, TieredPrices) else price
        for price in (listed.input_mtok, listed.output_mtok, listed.cache_read_mtok, listed.cache_write_mtok)
    )
    if not input_price or not output_price:
        return None
    return Price(input_price, output_price, datetime.now(UTC).date(), cache_read=cache_read, cache_write=cache_write)
