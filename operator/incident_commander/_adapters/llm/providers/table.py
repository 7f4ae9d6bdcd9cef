"""The providers' addresses, key variables and price lists."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from incident_commander._adapters.llm.priced import DEFAULT_REASONING_TOKENS

COMPATIBLE = "openai-compatible"


@dataclass(frozen=True, slots=True)
class Provider:
    """One model ``type``."""

    name: str
    sdk: str
    """The module of its client library."""
    key_variable: str = ""
    default_url: str = ""
    url_path: str = ""
    """The path that completes a ``url`` without one."""
    price_list: str = ""
    """Its ID in genai-prices. A self-hosted server has none."""
    choices: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The values of each option that only this type has, the default first."""
    reasoning_tokens: int = DEFAULT_REASONING_TOKENS

    @property
    def is_self_hosted(self) -> bool:
        """Whether users run the server themselves, so that it may need no key."""
        return not self.price_list

    @property
    def library_suffix(self) -> str:
        """A pattern for the end of a request's path, which the client library appends to ``url`` itself."""
        return r"/(responses|chat/completions)$" if self.sdk == "openai" else r"/v1(beta)?(/messages|/models/.*)?$"


_OPENAI_APIS = {"api": ("responses", "chat")}
_DIALECTS = {"limit": ("max_tokens", "max_completion_tokens"), "toolChoice": ("auto", "required")}
PROVIDERS = (
    Provider("openai", "openai", "OPENAI_API_KEY", "https://api.openai.com", "/v1", "openai", _OPENAI_APIS),
    Provider(
        "azure", "openai", "AZURE_OPENAI_API_KEY", url_path="/openai/v1", price_list="azure", choices=_OPENAI_APIS
    ),
    Provider("anthropic", "anthropic", "ANTHROPIC_API_KEY", "https://api.anthropic.com", price_list="anthropic"),
    Provider(
        "gemini", "google.genai", "GEMINI_API_KEY", "https://generativelanguage.googleapis.com", price_list="google"
    ),
    Provider("ollama", "openai", "OLLAMA_API_KEY", url_path="/v1"),
    Provider("vllm", "openai", "VLLM_API_KEY", url_path="/v1"),
    Provider(COMPATIBLE, "openai", choices=_DIALECTS, reasoning_tokens=0),
)
