"""Products that serve language models, as their makers document them. They say what a test lets them say."""

import json
from pathlib import Path
from typing import Any, Literal

from aiohttp import web
from pydantic import Field

from tests.unit.adapters.destinations.products.product import HttpProduct, Schema, file
from tests.unit.adapters.llm.service import Event, Service

PRICE = {"inputPrice": "0.5", "outputPrice": "2", "priceDate": "2026-12-22"}
TOKENS = (1000, 100)
"""Read and written, as each of them counts."""


class Message(Schema):
    role: Literal["system", "user"]
    content: str = Field(min_length=1)


class JsonSchema(Schema):
    name: str = Field(pattern=r"^[\w-]{1,64}$")
    strict: Literal[True]
    schema_: dict[str, Any] = Field(alias="schema")


class ResponseFormat(Schema):
    type: Literal["json_schema"]
    json_schema: JsonSchema


class ChatCompletion(Schema):
    """https://docs.ollama.com/api/openai-compatibility lists these fields."""

    model: str
    messages: list[Message]
    response_format: ResponseFormat
    max_tokens: int = Field(gt=0)
    stream: Literal[False]


def build_completion(message: dict[str, Any], finish_reason: str = "stop") -> dict[str, Any]:
    choice = {"index": 0, "message": {"role": "assistant", **message}, "finish_reason": finish_reason}
    return {"id": "1", "object": "chat.completion", "created": 1, "model": "small", "choices": [choice]}


def strict(schema: Any) -> bool:
    """Structured outputs: every object is closed and needs all that it has, and no bounds are known."""
    if isinstance(schema, list):
        return all(strict(one) for one in schema)
    if not isinstance(schema, dict):
        return True
    if schema.get("type") == "object" and (
        schema.get("additionalProperties") is not False or set(schema["required"]) != set(schema["properties"])
    ):
        return False
    return not schema.keys() & {"$ref", "maxLength", "maxItems", "maximum"} and all(map(strict, schema.values()))


class Model(HttpProduct):
    says = '{"word": "yes"}'
    counts = True

    def __init__(self) -> None:
        super().__init__()
        self.asked: list[tuple[str, str]] = []
        """System text and evidence of each question."""


class OpenAiCompatible(Model):
    type = "openai-compatible"

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {"url": f"{self.url}/v1", "model": "small", "apiKeyFile": file(folder, key), **PRICE}

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if self.trouble == "moved":
            raise web.HTTPTemporaryRedirect(f"{self.url}/elsewhere")
        if request.headers.get("Authorization") != f"Bearer {self.key}":
            return web.json_response({"error": {"message": "Incorrect API key provided"}}, status=401)
        assert (request.method, request.path) == ("POST", "/v1/chat/completions")
        asked = ChatCompletion.model_validate_json(body)
        if not strict(asked.response_format.json_schema.schema_):
            return web.json_response({"error": {"message": "Invalid schema for response_format"}}, status=400)
        system, user = asked.messages
        self.asked.append((system.content, user.content))
        usage = {"prompt_tokens": TOKENS[0], "completion_tokens": TOKENS[1], "total_tokens": sum(TOKENS)}
        return web.json_response(build_completion({"content": self.says}) | ({"usage": usage} if self.counts else {}))


class Bedrock(Service, Model):
    type = "bedrock"
    service = "bedrock-runtime"
    model = "anthropic.claude-haiku-5-5"

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {**super().options(folder, key), "region": "eu-central-1", "model": self.model, **PRICE}

    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        assert operation == "Converse"
        self._hold(asked)
        self.asked.append((asked["system"][0]["text"], asked["messages"][0]["content"][0]["text"]))
        content: list[dict[str, Any]] = [{"text": self.says}]
        if "toolConfig" in asked:
            name = asked["toolConfig"]["toolChoice"]["tool"]["name"]
            use = {"toolUseId": "t", "name": name, "input": json.loads(self.says)}
            content = [{"text": "thinking"}, {"toolUse": use}]
        return {
            "output": {"message": {"role": "assistant", "content": content}},
            "stopReason": "tool_use" if "toolConfig" in asked else "end_turn",
            "usage": {"inputTokens": TOKENS[0], "outputTokens": TOKENS[1], "totalTokens": sum(TOKENS)},
            "metrics": {"latencyMs": 5},
        }

    def _hold(self, asked: dict[str, Any]) -> None:
        """Claude 5.5 knows no forced tools, and Nova no structured outputs."""
        if "amazon.nova" in asked["modelId"]:
            schema = asked["toolConfig"]["tools"][0]["toolSpec"]["inputSchema"]["json"]
            assert "outputConfig" not in asked
            assert schema.keys() == {"type", "properties", "required"}
        else:
            shape = asked["outputConfig"]["textFormat"]["structure"]["jsonSchema"]
            assert "toolConfig" not in asked
            assert strict(json.loads(shape["schema"]))


class Nova(Bedrock):
    model = "eu.amazon.nova-lite-v1:0"


class BedrockAgent(Service, Model):
    """It thinks twice, and says what it has to say in pieces."""

    type = "bedrock-agent"
    service = "bedrock-agent-runtime"
    breaks_off = ""
    """With this exception, amid the answer."""

    def __init__(self) -> None:
        super().__init__()
        self.memories: dict[str, set[str]] = {}
        """Sessions by memoryId."""

    def options(self, folder: Path, key: str) -> dict[str, str]:
        told = {"region": "us-east-1", "agent": "AGENT12345", "alias": "ALIAS12345", "memory": "incidents", **PRICE}
        return {**super().options(folder, key), **told}

    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        assert operation == "InvokeAgent"
        self.memories.setdefault(asked.get("memoryId", ""), set()).add(asked["sessionId"])
        self.asked.append(parted(asked["inputText"]))
        events: list[Event] = []
        if asked.get("enableTrace"):
            for part in ("preProcessingTrace", "orchestrationTrace"):
                usage = {"inputTokens": TOKENS[0] // 2, "outputTokens": TOKENS[1] // 2}
                trace = {part: {"modelInvocationOutput": {"metadata": {"usage": usage}}}}
                events.append(("trace", {"sessionId": asked["sessionId"], "trace": trace}))
        events += [("chunk", {"bytes": piece.encode()}) for piece in (self.says[:5], self.says[5:])]
        if self.breaks_off:
            events[-1] = (self.breaks_off, {"message": "slow down"})
        return {"contentType": "application/json", "sessionId": asked["sessionId"], "completion": events}


class QBusiness(Service, Model):
    """Of an application that was created as ANONYMOUS: who names a user is refused."""

    type = "q-business"
    service = "qbusiness"
    application = "0a1b2c3d-0000-4000-8000-0a1b2c3d4e5f"

    def options(self, folder: Path, key: str) -> dict[str, str]:
        told = {"region": "us-east-1", "application": self.application, "questionPrice": "0.01"}
        return {**super().options(folder, key), **told, "priceDate": "2026-12-22"}

    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        assert (operation, asked["applicationId"]) == ("ChatSync", self.application)
        assert not asked.keys() & {"userId", "userGroups"}
        self.asked.append(parted(asked["userMessage"]))
        pages = [{"title": "Checkout", "url": "https://wiki.example.com/checkout"}, {"title": "Runbook 7"}]
        return {"systemMessage": self.says, "sourceAttributions": [*pages, pages[0]]}


def parted(text: str) -> tuple[str, str]:
    """What we say and the evidence, of a question that is one text."""
    system, _, evidence = text.rpartition("\n\n")
    return system.partition("\n")[0], evidence


PRODUCTS: tuple[type[Model], ...] = (OpenAiCompatible, Bedrock, Nova, BedrockAgent, QBusiness)
