"""Model name and price options."""

from datetime import date
from decimal import Decimal, InvalidOperation

from incident_commander._adapters.options import require_option
from incident_commander._core.ports import Options, Price
from incident_commander.errors import ConfigurationError

PRICES = {
    "inputPrice": 'US dollars per million input tokens; "0" for a self-hosted model',
    "outputPrice": "US dollars per million output tokens",
    "priceDate": "the day on which you looked up these prices, for example 2026-12-22",
}
INPUT_PRICE_SETTINGS = {name: text for name, text in PRICES.items() if name != "outputPrice"}
SETTINGS = {"model": "model name or ID", **PRICES}


def get_price(options: Options, known: Price | None = None) -> Price:
    """Return the configured price, or else ``known``.

    Raises ``ConfigurationError`` if there is neither, because spending caps need a price.
    """
    if known is not None and not options.keys() & {"inputPrice", "outputPrice", "priceDate"}:
        return known
    return Price(
        parse_dollars(options, "inputPrice"), parse_dollars(options, "outputPrice"), _parse_price_date(options)
    )


def read_input_price(options: Options, known: Price | None = None) -> Price:
    """Return the price of a model that is billed only for input tokens."""
    if known is not None and not options.keys() & INPUT_PRICE_SETTINGS.keys():
        return known
    return Price(parse_dollars(options, "inputPrice"), Decimal(0), _parse_price_date(options))


def get_request_price(options: Options) -> Price:
    """Return the price of a model that is billed per request. Raises ``ConfigurationError``."""
    return Price(Decimal(0), Decimal(0), _parse_price_date(options), parse_dollars(options, "questionPrice"))


def _parse_price_date(options: Options) -> date:
    value = require_option(options, "priceDate")
    try:
        return date.fromisoformat(value)
    except ValueError as error:
        raise ConfigurationError(f"priceDate is {value!r}; it must be a date, for example 2026-12-22") from error


def parse_dollars(options: Options, name: str) -> Decimal:
    """Parse a non-negative dollar amount. Raises ``ConfigurationError``."""
    value = require_option(options, name)
    try:
        amount = Decimal(value)
    except InvalidOperation:
        amount = Decimal("NaN")
    if not amount.is_finite() or not 0 <= amount < 1_000_000:
        raise ConfigurationError(f"{name} is {value!r}; it must be US dollars, for example 0.06")
    return amount
