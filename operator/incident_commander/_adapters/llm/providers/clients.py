"""The library's model for each provider. Only the provider's own client library is imported."""

import httpx2
from pydantic_ai.models import Model
lazy from anthropic import AsyncAnthropic
lazy from pydantic_ai.models.anthropic import AnthropicModel
lazy from pydantic_ai.models.google import GoogleModel
lazy from pydantic_ai.models.ollama import OllamaModel
lazy from pydantic_ai.models.openai import OpenAIChatModel, OpenAIChatModelSettings, OpenAIResponsesModel
lazy from pydantic_ai.profiles.openai import OpenAIModelProfile
lazy from pydantic_ai.providers.anthropic import AnthropicProvider
lazy from pydantic_ai.providers.azure import AzureProvider
lazy from pydantic_ai.providers.google import GoogleProvider
lazy from pydantic_ai.providers.ollama import OllamaProvider
lazy from pydantic_ai.providers.openai import OpenAIProvider
lazy from pydantic_ai.providers.openai_compatible import OpenAICompatibleProvider
lazy from pydantic_ai.providers.vllm import VLLMProvider

from incident_commander._adapters.llm.providers.table import COMPATIBLE, Provider
from incident_commander._core.ports import Options


def build_model(provider: Provider, options: Options, url: str, key: str, client: httpx2.AsyncClient) -> Model:
    """Return a model that sends its requests to ``url`` through ``client``, and has nothing stored there."""
    name = options["model"]
    if provider.name == "anthropic":
        anthropic = AsyncAnthropic(base_url=url, api_key=key, http_client=client, open_telemetry=False)
        return AnthropicModel(name, provider=AnthropicProvider(anthropic_client=anthropic))
    if provider.name == "gemini":
        return GoogleModel(name, provider=GoogleProvider(base_url=url, api_key=key, http_client=client))

    if provider.name == COMPATIBLE:
        # The model's name does not show what the server supports, so the options decide.
        profile = OpenAIModelProfile(
            supports_json_schema_output=True,
            supports_thinking=True,
            openai_chat_completion_tokens_omit_reasoning=True,
            openai_chat_supports_max_completion_tokens=options.get("limit") == "max_completion_tokens",
        )
        server = OpenAICompatibleProvider(COMPATIBLE, base_url=url, api_key=key, http_client=client, profile=profile)
        return OpenAIChatModel(name, provider=server)
    if provider.name == "ollama":
        return OllamaModel(name, provider=OllamaProvider(base_url=url, api_key=key, http_client=client))
    if provider.name == "vllm":
        return OpenAIChatModel(name, provider=VLLMProvider(base_url=url, api_key=key, http_client=client))
    service = (
        AzureProvider(azure_endpoint=url, api_key=key, http_client=client)
        if provider.name == "azure"
        else OpenAIProvider(base_url=url, api_key=key, http_client=client)
    )
    api = OpenAIChatModel if options.get("api") == "chat" else OpenAIResponsesModel
    return api(name, provider=service, settings=OpenAIChatModelSettings(openai_store=False))
