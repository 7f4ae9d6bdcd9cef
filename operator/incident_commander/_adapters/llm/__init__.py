"""Language models: one file per product, each with its ``DRIVER``."""

from collections.abc import Mapping

from incident_commander._adapters.llm import (
    bedrock,
    bedrock_agent,
    embeddings,
    guardrails,
    q_business,
)
from incident_commander._adapters.llm.providers import drivers as providers
from incident_commander._core.ports import Driver, Guardrail, LanguageModel

_ALL: tuple[Driver[LanguageModel], ...] = (
    bedrock.DRIVER,
    *providers.DRIVERS,
    bedrock_agent.DRIVER,
    q_business.DRIVER,
    embeddings.ENDPOINT,
    embeddings.TITAN,
)
DRIVERS: Mapping[str, Driver[LanguageModel]] = {driver.name: driver for driver in _ALL}
"""Drivers by model ``type`` in ``LANGUAGE_MODELS_FILE``."""
GUARDRAILS: Mapping[str, Driver[Guardrail]] = {guardrails.DRIVER.name: guardrails.DRIVER}
"""Drivers by ``guardrail.type`` in ``LANGUAGE_MODELS_FILE``."""
