"""Amazon Bedrock Agents ("Agents Classic"), which is closed to new customers.

After its idle timeout, a session is summarised under the `memoryId`:
https://docs.aws.amazon.com/bedrock/latest/userguide/agents-memory.html
"""

import hashlib
import re
import uuid
from collections.abc import Iterator
from typing import Any

from incident_commander._adapters import aws
from incident_commander._adapters.llm.asking_aws import build_single_prompt, get_region, invoke_aws
from incident_commander._adapters.llm.price import PRICES, get_price
from incident_commander._adapters.llm.priced import TIMEOUT_SETTINGS, PricedModel, ProviderResponse
from incident_commander._adapters.options import require_option
from incident_commander._core.ports import Driver, Options, Question
from incident_commander.errors import ConfigurationError

_ID = re.compile(r"[0-9a-zA-Z]{1,10}")
_MEMORY = re.compile(r"[0-9a-zA-Z._:-]{2,100}")
_MAX_MEMORY_ID_LENGTH = 100
_SETTINGS = {
    "region": "AWS Region, for example us-east-1",
    "agent": "agent ID",
    "alias": "agent alias ID",
    "memory": "memoryId prefix for retaining each namespace's Incidents; by default requests are independent",
    **PRICES,
    **TIMEOUT_SETTINGS,
    **aws.SETTINGS,
}


class BedrockAgent(PricedModel):
    """``ports.LanguageModel``."""

    def __init__(self, options: Options) -> None:
        super().__init__(options, f"bedrock-agent/{options['agent']}/{options['alias']}", get_price(options))
        self.knowledge = "memory" if "memory" in options else ""

    async def _ask(self, question: Question) -> ProviderResponse:
        """Send a prompt to the Bedrock agent in a new session and return the response text and token usage."""
        arguments = {
            "agentId": self._options["agent"],
            "agentAliasId": self._options["alias"],
            "sessionId": str(uuid.uuid4()),
            "inputText": build_single_prompt(question),
            "enableTrace": True,  # the trace reports token usage
        }
        if "memory" in self._options:
            arguments["memoryId"] = _build_memory_id(self._options["memory"], question.namespace)
        response = await invoke_aws(
            self._options, "bedrock-agent-runtime", "invoke_agent", arguments, question.seconds, read=_read_stream
        )
        sources = (f"agent memory {arguments['memoryId']}",) if self.knowledge else ()
        return ProviderResponse(response["text"], response["read"], response["wrote"], sources)


def _build_memory_id(prefix: str, namespace: str) -> str:
    """Return a memoryId per namespace, so that the agent cannot repeat one tenant's evidence to another."""
    memory_id = f"{prefix}:{namespace}" if namespace else prefix
    return memory_id if len(memory_id) <= _MAX_MEMORY_ID_LENGTH else hashlib.sha256(memory_id.encode()).hexdigest()


def _read_stream(response: dict[str, Any]) -> dict[str, Any]:
    """Consume the event stream and return its text and total token usage."""
    text, usages = b"", list[dict[str, int]]()
    for event in response["completion"]:
        text += event.get("chunk", {}).get("bytes", b"")
        usages += _usages(event.get("trace", {}).get("trace", {}))
    counts = {"read": "inputTokens", "wrote": "outputTokens"}
    totals = {name: sum(usage.get(field, 0) for usage in usages) if usages else None for name, field in counts.items()}
    return {"text": text.decode(errors="replace"), **totals}


def _usages(trace: dict[str, Any]) -> Iterator[dict[str, int]]:
    """Yield the token usage of each model invocation in a Bedrock agent trace."""
    for step in trace.values():  # pre-processing, orchestration and post-processing
        output = step.get("modelInvocationOutput", {}) if isinstance(step, dict) else {}
        if usage := output.get("metadata", {}).get("usage"):
            yield usage


def _check(options: Options) -> None:
    """Validate the Bedrock agent's options. Raises ``ConfigurationError``."""
    get_region(options)
    for name in ("agent", "alias"):
        if _ID.fullmatch(require_option(options, name)) is None:
            raise ConfigurationError(f"{name} is {options[name]!r}; it must be an ID of up to 10 letters and digits")
    if _MEMORY.fullmatch(options.get("memory", "incidents")) is None:
        raise ConfigurationError(f"memory is {options['memory']!r}; it must have 2 to 100 letters, digits and ._:-")
    get_price(options)
    aws.check(options)


DRIVER: Driver[BedrockAgent] = Driver(
    "bedrock-agent", _SETTINGS, BedrockAgent, _check, ("region", "agent", "alias", *PRICES)
)
