"""Products that serve embedding models, as their makers document them. They count letters."""

import json
from pathlib import Path
from typing import Any, Literal

from aiohttp import web
from pydantic import Field

from tests.unit.adapters.destinations.products.product import HttpProduct, Schema, file
from tests.unit.adapters.llm.service import Service

PRICE = {"inputPrice": "0.02", "priceDate": "2026-12-22"}
TITAN = "amazon.titan-embed-text-v2:0"
TOKENS = 12
"""For three texts."""


def vector(text: str) -> list[float]:
    return [float(text.count(letter)) for letter in "abc"]


class Embedding(HttpProduct):
    nonsense: Any = None
    """What it answers instead of a vector."""


class Inputs(Schema):
    """https://docs.ollama.com/api/openai-compatibility lists these fields."""

    model: str
    input: list[str] = Field(min_length=1)
    encoding_format: Literal["float"] = "float"


class OpenAiCompatible(Embedding):
    type = "openai-embeddings"
    longest = 10_000
    """Letters that it takes for a text; it counts them for tokens."""

    def __init__(self) -> None:
        super().__init__()
        self.tried = 0

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {"url": f"{self.url}/v1", "model": "small", "apiKeyFile": file(folder, key), **PRICE}

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        if request.headers.get("Authorization") != f"Bearer {self.key}":
            return web.json_response({"error": {"message": "Incorrect API key provided"}}, status=401)
        assert (request.method, request.path) == ("POST", "/v1/embeddings")
        asked = Inputs.model_validate_json(body)
        self.tried += 1
        if (most := max(map(len, asked.input))) > self.longest:
            said = f"input ({most} tokens) is too large to process. increase the physical batch size"
            return web.json_response({"error": {"code": 500, "message": said, "type": "server_error"}}, status=500)
        found = [
            {"object": "embedding", "index": place, "embedding": self.nonsense or vector(text)}
            for place, text in enumerate(asked.input)
        ]
        usage = {"prompt_tokens": TOKENS, "total_tokens": TOKENS}
        return web.json_response({"object": "list", "data": found[::-1], "model": asked.model, "usage": usage})


class TitanRequest(Schema):
    """https://docs.aws.amazon.com/bedrock/latest/userguide/model-parameters-titan-embed-text.html"""

    inputText: str = Field(min_length=1, max_length=50_000)  # noqa: N815 - as the service has it
    dimensions: Literal[256, 512, 1024] = 1024
    normalize: bool = True


class Titan(Service, Embedding):
    type = "bedrock-embeddings"
    service = "bedrock-runtime"

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {**super().options(folder, key), "region": "eu-central-1", "model": TITAN}

    def carry_out(self, operation: str, asked: dict[str, Any]) -> dict[str, Any]:
        assert (operation, asked["modelId"]) == ("InvokeModel", TITAN)
        found = self.nonsense or vector(TitanRequest.model_validate_json(asked["body"]).inputText)
        told = {"embedding": found, "inputTextTokenCount": 4, "embeddingsByType": {"float": found}}
        return {"body": json.dumps(told).encode(), "contentType": "application/json"}


EMBEDDINGS: tuple[type[Embedding], ...] = (OpenAiCompatible, Titan)
