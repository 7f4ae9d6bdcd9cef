"""The options and the adapter of each provider."""

import asyncio
import os
import re
from functools import partial

from incident_commander._adapters.llm.priced import (
    EFFORTS,
    TIMEOUT_SETTINGS,
    PricedModel,
    ProviderResponse,
    parse_reasoning_tokens,
    parse_timeout,
    read_api_key,
)
from incident_commander._adapters.llm.providers.prices import find_price
from incident_commander._adapters.llm.providers.table import COMPATIBLE, PROVIDERS, Provider
from incident_commander._adapters.options import (
    parse_address,
    parse_choice,
    read_secret,
    require_installed,
    require_option,
)
from incident_commander._core.ports import Driver, Options, Question
from incident_commander.errors import ConfigurationError, ModelFailure, NotAnswered
lazy from incident_commander._adapters.llm.providers.request import send_request

_EXTRA = "models"
_CHOICES = {
    "api": "responses, or chat for Chat Completions",
    "limit": "output limit parameter: max_tokens, or max_completion_tokens for GPT-5 and later",
    "toolChoice": "auto, or required to force a tool call in each turn of an investigation",
}


class LibraryModel(PricedModel):
    """``ports.LanguageModel``."""

    calls_tools = True

    def __init__(self, provider: Provider, options: Options) -> None:
        super().__init__(options, options["model"], find_price(provider, options), provider.reasoning_tokens)
        self._provider = provider
        self.is_self_hosted = provider.is_self_hosted or (provider.name == "openai" and "url" in options)

    async def _ask(self, question: Question) -> ProviderResponse:
        provider, key = self._provider, self._read_key()
        send = await asyncio.to_thread(lambda: send_request)  # Probes must not wait for this slow import.
        url = parse_address(self._options.get("url", provider.default_url))
        path = re.sub(provider.library_suffix, "", url.raw_path.rstrip("/")) or provider.url_path
        return await send(provider, self._options, url.with_path(path, encoded=True, keep_query=True), key, question)

    def _read_key(self) -> str:
        variable = self._provider.key_variable
        key = read_api_key(self._options) or os.environ.get(variable, "").strip()
        if not key and not self._provider.is_self_hosted:
            raise NotAnswered(f"there is no API key; set apiKeyFile or {variable}", failure=ModelFailure.KEY)
        if not (key.isascii() and key.isprintable()):
            raise NotAnswered("the API key has a character that is not printable ASCII", failure=ModelFailure.KEY)
        return key


def _check(provider: Provider, options: Options) -> None:
    """Validate a model's options. Raises ``ConfigurationError``."""
    require_option(options, "model")
    url = parse_address(options.get("url") or provider.default_url or require_option(options, "url"))
    if url.query and provider.name != COMPATIBLE:
        raise ConfigurationError("url has a query string; remove it, or use the type openai-compatible")
    if "apiKeyFile" in options:
        read_secret(options, "apiKeyFile")
    for name, values in provider.choices.items():
        parse_choice(options, name, *values)
    parse_choice(options, "effort", *EFFORTS)
    parse_reasoning_tokens(options)
    parse_timeout(options)
    for module in ("pydantic_ai", "genai_prices", provider.sdk):
        require_installed(module, _EXTRA)
    find_price(provider, options)


def _build_driver(provider: Provider) -> Driver[LibraryModel]:
    price_note = '"0" if the model is free' if provider.is_self_hosted else "built in for known models"
    key_note = f"defaults to ${provider.key_variable}" if provider.key_variable else "optional"
    settings = {
        "model": "model or deployment name",
        "apiKeyFile": f"file containing the API key, read for each request; {key_note}",
        "url": f"the API's address; defaults to {provider.default_url}"
        if provider.default_url
        else "the API's address",
        **{name: _CHOICES[name] for name in provider.choices},
        "inputPrice": f"US dollars per million input tokens; {price_note}",
        "outputPrice": "US dollars per million output tokens",
        "priceDate": "the day on which you looked up these prices; optional",
        "effort": "the reasoning effort, for example low or none; defaults to the model's own",
        "reasoningTokens": f"extra output tokens for reasoning; {provider.reasoning_tokens} by default",
        **TIMEOUT_SETTINGS,
    }
    needs = (
        "model",
        *(() if provider.default_url else ("url",)),
        *(("inputPrice", "outputPrice") if provider.is_self_hosted else ()),
    )
    return Driver(provider.name, settings, partial(LibraryModel, provider), partial(_check, provider), needs)


DRIVERS = tuple(map(_build_driver, PROVIDERS))
