"""The library's model for each provider. Only the provider's own client library is imported."""

import httpx2
from pydantic_ai.models import Model

from incident_commander._adapters.llm.providers.table import Provider
from incident_commander._core.ports import Options


def build_model(provider: Provider, options: Options, url: str, key: str, client: httpx2.AsyncClient) -> Model:
    """Return a model that sends its requests to ``url`` through ``client``, and has nothing stored there."""
    name = options["model"]
    if provider.name == "anthropic":
        from anthropic import AsyncAnthropic
        from pydantic_ai.models.anthropic import AnthropicModel
        from pydantic_ai.providers.anthropic import AnthropicProvider

        anthropic = AsyncAnthropic(base_url=url, api_key=key, http_client=client, open_telemetry=False)
        return AnthropicModel(name, provider=AnthropicProvider(anthropic_client=anthropic))
    if provider.name == "gemini":
        from pydantic_ai.models.google import GoogleModel
        from pydantic_ai.providers.google import GoogleProvider

        return GoogleModel(name, provider=GoogleProvider(base_url=url, api_key=key, http_client=client))

    from pydantic_ai.models.ollama import OllamaModel
    from pydantic_ai.models.openai import OpenAIChatModel, OpenAIChatModelSettings, OpenAIResponsesModel
    from pydantic_ai.providers.azure import AzureProvider
    from pydantic_ai.providers.ollama import OllamaProvider
    from pydantic_ai.providers.openai import OpenAIProvider
    from pydantic_ai.providers.vllm import VLLMProvider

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
