"""Embedding models for comparing texts by cosine similarity.

Supports OpenAI-compatible servers (Ollama, vLLM, llama.cpp, Text Embeddings Inference) and Amazon Titan Text Embeddings
V2, which accepts one text per request:
https://docs.aws.amazon.com/bedrock/latest/userguide/model-parameters-titan-embed-text.html
"""

import abc
import asyncio
import json
import time
from collections.abc import Sequence
from dataclasses import dataclass
from math import hypot, isfinite
from operator import mul
from typing import Annotated, Any

from pydantic import BaseModel, Field, ValidationError

from incident_commander._adapters import aws
from incident_commander._adapters.llm.asking_aws import get_region, invoke_aws
from incident_commander._adapters.llm.bedrock_catalogue import find_price
from incident_commander._adapters.llm.embedding_server import SERVER, Refused, check_server, post_embedding_request
from incident_commander._adapters.llm.price import INPUT_PRICE_SETTINGS, read_input_price
from incident_commander._adapters.llm.priced import TIMEOUT_SETTINGS, PricedModel, ProviderResponse
from incident_commander._adapters.options import require_option
from incident_commander._core.ports import Driver, Options, Question
from incident_commander.errors import NotAnswered

"""Some models return 4,096 dimensions."""
_DIGITS = 4
_RETRY_LENGTHS = (500, 150)
"""Text lengths to retry with. Small models accept 512 tokens, and a non-Latin character can take up to three."""
_TOO_LONG = frozenset((400, 413, 422, 500))
"""Statuses that servers use for oversized input. llama.cpp returns 500."""
_Count = Annotated[int, Field(ge=0, le=100_000_000)]
_Vectors = Sequence[Sequence[float]]


@dataclass(frozen=True, slots=True)
class Embedded:
    """One vector per text, and the input token count if the service reports it."""

    vectors: _Vectors
    tokens: int | None


class ComparingModel(PricedModel):
    """``ports.LanguageModel`` whose questions are lists of texts."""

    embeds = True

    async def _ask(self, question: Question) -> ProviderResponse:
        """Score the cosine similarity of the first text to each other text in the question's JSON array."""
        texts = json.loads(question.evidence[question.evidence.index("[") : question.evidence.rindex("]") + 1])
        inputs = [text for text in texts if text]
        embeddings = await self.embedded(inputs, question.seconds)
        try:
            first, *others = _unit_vectors(embeddings.vectors, len(inputs))
        except ValueError as error:
            raise NotAnswered(f"{self.model}: {error}", charged=True) from error
        likenesses = (round(sum(map(mul, first, other, strict=False)), _DIGITS) for other in others)
        scores = [next(likenesses) if text else None for text in texts[1:]]
        return ProviderResponse(json.dumps({"likenesses": scores}), embeddings.tokens, 0)

    @abc.abstractmethod
    async def embedded(self, texts: Sequence[str], seconds: float) -> Embedded:
        """Return the embeddings in input order. Raises ``NotAnswered`` on failure or timeout."""


def _unit_vectors(vectors: _Vectors, count: int) -> list[list[float]]:
    """Normalise vectors to unit length. Raises ``ValueError`` unless there are ``count`` valid vectors."""
    if len(vectors) != count:
        raise ValueError(f"{len(vectors)} vectors for {count} texts")
    if len({len(vector) for vector in vectors}) != 1:
        raise ValueError("vectors have different dimensions")
    norms = [hypot(*vector) for vector in vectors]
    if not all(norm > 0 and isfinite(norm) for norm in norms):
        raise ValueError("a vector is zero or not finite")
    return [[part / norm for part in vector] for vector, norm in zip(vectors, norms, strict=True)]


class _Vector(BaseModel):
    embedding: list[float]
    index: int = 0


class _Usage(BaseModel):
    prompt_tokens: _Count


class _Response(BaseModel):
    data: list[_Vector]
    usage: _Usage | None = None


class Endpoint(ComparingModel):
    """An OpenAI-compatible embeddings endpoint."""

    def __init__(self, options: Options) -> None:
        super().__init__(options, options["model"], read_input_price(options))

    async def embedded(self, texts: Sequence[str], seconds: float) -> Embedded:
        """Return the texts' embeddings. Rejected requests are free, so they are retried with shorter texts."""
        deadline = time.monotonic() + seconds
        for max_length in _RETRY_LENGTHS:
            try:
                return await self._request_embeddings(texts, deadline - time.monotonic())
            except Refused as error:
                if error.status not in _TOO_LONG or max(map(len, texts)) <= max_length:
                    raise
            texts = [text[:max_length] for text in texts]
        return await self._request_embeddings(texts, deadline - time.monotonic())

    async def _request_embeddings(self, texts: Sequence[str], seconds: float) -> Embedded:
        body = {"model": self.model, "input": [*texts]}
        content = await post_embedding_request(self._options, body, seconds)
        try:
            response = _Response.model_validate_json(content)
        except ValidationError as error:
            raise NotAnswered(f"{self.model}: the response has no embeddings", charged=True) from error
        vectors = [item.embedding for item in sorted(response.data, key=lambda item: item.index)]
        return Embedded(vectors, response.usage.prompt_tokens if response.usage is not None else None)


class _TitanVector(BaseModel):
    embedding: list[float]
    tokens: Annotated[_Count, Field(alias="inputTextTokenCount")]


class Titan(ComparingModel):
    """Amazon Titan Text Embeddings."""

    def __init__(self, options: Options) -> None:
        super().__init__(options, options["model"], read_input_price(options, find_price(options["model"])))

    async def embedded(self, texts: Sequence[str], seconds: float) -> Embedded:
        """Return the texts' Amazon Titan embeddings in input order, requesting them concurrently."""
        vectors = await asyncio.gather(*(self._vector(text, seconds) for text in texts))
        return Embedded([vector.embedding for vector in vectors], sum(vector.tokens for vector in vectors))

    async def _vector(self, text: str, seconds: float) -> _TitanVector:
        """Request the Amazon Titan embedding of one text. Raises ``NotAnswered``."""
        arguments = {"modelId": self.model, "contentType": "application/json", "body": json.dumps({"inputText": text})}
        response = await invoke_aws(self._options, "bedrock-runtime", "invoke_model", arguments, seconds, _read)
        try:
            return _TitanVector.model_validate_json(response["body"])
        except ValidationError as error:
            raise NotAnswered(f"{self.model}: the response has no embedding", charged=True) from error


def _read(response: dict[str, Any]) -> dict[str, Any]:
    return {"body": response["body"].read()}


def _check_endpoint(options: Options) -> None:
    check_server(options)
    read_input_price(options)


def _check_titan(options: Options) -> None:
    require_option(options, "model")
    get_region(options)
    read_input_price(options, find_price(options["model"]))
    aws.check(options)


_ENDPOINT_SETTINGS = {**SERVER, "model": "model name on the server", **INPUT_PRICE_SETTINGS, **TIMEOUT_SETTINGS}
_TITAN_SETTINGS = {
    "region": "AWS Region, for example eu-central-1",
    "model": "model ID: amazon.titan-embed-text-v2:0",
    **INPUT_PRICE_SETTINGS,
    **TIMEOUT_SETTINGS,
    **aws.SETTINGS,
}
ENDPOINT: Driver[Endpoint] = Driver(
    "openai-embeddings", _ENDPOINT_SETTINGS, Endpoint, _check_endpoint, ("url", "model", *INPUT_PRICE_SETTINGS)
)
TITAN: Driver[Titan] = Driver("bedrock-embeddings", _TITAN_SETTINGS, Titan, _check_titan, ("region", "model"))
