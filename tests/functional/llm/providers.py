"""Loopback servers that enforce what each provider documents. Their model calls read_logs, and then answers."""

import json
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from aiohttp import web

from tests.unit.adapters.destinations.products.product import HttpProduct, file
from tests.unit.agents.investigation.harness import ANSWER, READ

Json = dict[str, Any]
SIGNATURE = "c2lnbmVkLXJlYXNvbmluZw=="
VISIBLE_TOKENS = 50


class Rejected(Exception):
    def __init__(self, status: int, message: str, code: str = "") -> None:
        self.status, self.message, self.code = status, message, code


def require(condition: object, message: str) -> None:
    if not condition:
        raise Rejected(400, message)


@dataclass
class Generation:
    """A reply in no provider's format. A reply that is cut off has neither a call nor text."""

    call: tuple[str, Json] | None
    text: str
    prompt: int
    cached: int
    thinking: int
    visible: int
    is_cut_off: bool


class Server(HttpProduct):
    key = "opaque0right0credential"
    model = path = ""
    base_path = ""
    key_header, key_prefix = "Authorization", "Bearer "
    settings: Json = {}
    prices = ("0", "0", "0")
    """The published prices of input, cached input and output."""
    thinking = 300
    context_window = 1_000_000
    characters_per_token = 3

    def __init__(self) -> None:
        super().__init__()
        self.requests: list[Json] = []
        self.headers: list[str] = []
        self.failures: list[web.Response] = []
        self.billed: list[Generation] = []
        self.calls = [READ, ANSWER]

    def options(self, folder: Path, key: str) -> dict[str, str]:
        return {"url": self.url + self.base_path, "model": self.model, "apiKeyFile": file(folder, key), **self.settings}

    def answer(self, request: web.Request, body: bytes) -> web.Response:
        self.requests.append(sent := json.loads(body))
        self.headers += map(str.lower, request.headers)
        if self.failures:
            return self.failures.pop(0)
        try:
            given = request.headers.get(self.key_header, "")
            if given != self.key_prefix + self.key:
                raise self.reject_key(given)
            if request.path != self.path or sent.get("model", self.model) != self.model:
                raise Rejected(404, "The model does not exist", "model_not_found")
            limit, turn = self.read_request(sent)
        except Rejected as error:
            return web.json_response(self.format_error(error), status=error.status)
        is_cut_off = limit < self.thinking + VISIBLE_TOKENS
        prompt = min(len(body) // self.characters_per_token, self.context_window)
        call = self.calls[min(turn, len(self.calls) - 1)] if "tools" in sent and not is_cut_off else None
        text = "" if call or is_cut_off else '{"word": "yes"}'
        cached = min(self.billed[-1].prompt, prompt) if turn else 0
        visible = 0 if is_cut_off else VISIBLE_TOKENS
        self.billed.append(Generation(call, text, prompt, cached, min(self.thinking, limit), visible, is_cut_off))
        return web.json_response(self.format_reply(self.billed[-1], f"call_{turn}"))

    def reject_key(self, given: str) -> Rejected:
        return Rejected(401, f"Incorrect API key provided: {given}", "invalid_api_key")

    def format_error(self, error: Rejected) -> Json:
        return {"error": {"message": error.message, "type": "invalid_request_error", "code": error.code}}

    def read_request(self, sent: Json) -> tuple[int, int]:
        """Enforce the provider's rules, and return the output limit and the number of earlier replies."""
        raise NotImplementedError

    def format_reply(self, reply: Generation, call_id: str) -> Json:
        raise NotImplementedError


class Responses(Server):
    type, model, path, prices = "openai", "gpt-6-sol", "/v1/responses", ("2", "0.2", "10")

    def read_request(self, sent: Json) -> tuple[int, int]:
        require(not sent.keys() & {"max_tokens", "temperature", "previous_response_id"}, "Unsupported parameter")
        require(sent.get("store") is False, "the conversation would be stored")
        require("reasoning.encrypted_content" in sent["include"], "reasoning would be lost")
        require(sent.get("reasoning", {}).get("effort") != "max", "Unsupported value: 'reasoning.effort'")
        require(("prompt_cache_options" in sent) == ("tools" in sent), "only a conversation is cached")
        items = sent["input"]
        calls = [item["call_id"] for item in items if item.get("type") == "function_call"]
        require(calls == [item["call_id"] for item in items if item.get("type") == "function_call_output"], "no output")
        reasoning = [item.get("encrypted_content") for item in items if item.get("type") == "reasoning"]
        require(reasoning == [SIGNATURE] * len(calls), "a function_call lacks its reasoning item")
        return sent["max_output_tokens"], len(calls)

    def format_reply(self, reply: Generation, call_id: str) -> Json:
        output = [{"type": "reasoning", "id": f"rs_{call_id}", "summary": [], "encrypted_content": SIGNATURE}]
        if reply.call:
            function = {"name": reply.call[0], "arguments": json.dumps(reply.call[1])}
            output.append({"type": "function_call", "id": f"fc_{call_id}", "call_id": call_id, **function})
        if reply.text:
            content = [{"type": "output_text", "text": reply.text, "annotations": []}]
            output.append(
                {"type": "message", "id": "m", "role": "assistant", "status": "completed", "content": content}
            )
        return {
            "id": "resp_1",
            "object": "response",
            "created_at": 1,
            "model": self.model,
            "output": output,
            "status": "incomplete" if reply.is_cut_off else "completed",
            "incomplete_details": {"reason": "max_output_tokens"} if reply.is_cut_off else None,
            "usage": {
                "input_tokens": reply.prompt,
                "input_tokens_details": {"cached_tokens": reply.cached},
                "output_tokens": reply.thinking + reply.visible,
                "output_tokens_details": {"reasoning_tokens": reply.thinking},
                "total_tokens": reply.prompt + reply.thinking + reply.visible,
            },
        }


class Azure(Responses):
    type, path = "azure", "/openai/v1/responses"


class Chat(Server):
    type, model, path, prices = "openai", "gpt-5.4", "/v1/chat/completions", ("2.5", "0.25", "15")
    settings = {"api": "chat"}

    def read_request(self, sent: Json) -> tuple[int, int]:
        calls = [call["id"] for message in sent["messages"] for call in message.get("tool_calls", ())]
        require(calls == [m["tool_call_id"] for m in sent["messages"] if m["role"] == "tool"], "a call has no result")
        require(sent.get("store") is not True, "the conversation would be stored")
        return self.read_limit(sent), len(calls)

    def read_limit(self, sent: Json) -> int:
        require("max_tokens" not in sent, "Unsupported parameter: 'max_tokens'. Use 'max_completion_tokens' instead.")
        require("tools" not in sent or sent.get("reasoning_effort", "none") == "none", "reasoning_effort with tools")
        return sent["max_completion_tokens"]

    def format_reply(self, reply: Generation, call_id: str) -> Json:
        message: Json = {"role": "assistant", "content": reply.text or None}
        if reply.call:
            function = {"name": reply.call[0], "arguments": json.dumps(reply.call[1])}
            message["tool_calls"] = [{"id": call_id, "type": "function", "function": function}]
        reason = "length" if reply.is_cut_off else "tool_calls" if reply.call else "stop"
        usage = {
            "prompt_tokens": reply.prompt,
            "prompt_tokens_details": {"cached_tokens": reply.cached},
            "completion_tokens": reply.thinking + reply.visible,
            "total_tokens": reply.prompt + reply.thinking + reply.visible,
        }
        choices = [{"index": 0, "message": message, "finish_reason": reason}]
        return {"id": "1", "object": "chat.completion", "created": 1, "model": self.model, "choices": choices} | {
            "usage": usage
        }


class Ollama(Chat):
    type, model, prices = "ollama", "qwen3:8b", ("1", "1", "2")
    settings = {"inputPrice": "1", "outputPrice": "2"}

    def read_limit(self, sent: Json) -> int:
        require("max_tokens" in sent, "Ollama ignores max_completion_tokens, so the output would have no limit")
        return sent["max_tokens"]


class Vllm(Ollama):
    type, model = "vllm", "Qwen/Qwen3-8B"

    def read_limit(self, sent: Json) -> int:
        return sent.get("max_completion_tokens") or sent["max_tokens"]


class Gateway(Chat):
    """A compatible server that rejects ``max_tokens`` like OpenAI, and counts thinking like Gemini."""

    type, base_path, prices = "openai-compatible", "/v1", Ollama.prices
    settings = {**Ollama.settings, "limit": "max_completion_tokens", "reasoningTokens": "2048"}

    def format_reply(self, reply: Generation, call_id: str) -> Json:
        completion = super().format_reply(reply, call_id)
        completion["usage"]["completion_tokens"] = reply.visible
        return completion


class Anthropic(Server):
    type, model, path, prices = "anthropic", "claude-opus-5-5", "/v1/messages", ("5", "0.2", "20")

    def read_request(self, sent: Json) -> tuple[int, int]:
        require(sent.get("tool_choice", {}).get("type", "auto") == "auto", "tool_choice cannot be forced")
        require(not sent.keys() & {"temperature", "top_p"}, "sampling parameters are not supported")
        require(sent.get("thinking", {}).get("type") != "disabled", "thinking cannot be disabled")
        markers = json.dumps(sent).count('"cache_control"')
        require(1 <= markers <= 4 if "tools" in sent else not markers, "only a conversation is cached")
        replies = [message["content"] for message in sent["messages"] if message["role"] == "assistant"]
        require(all(reply[0].get("signature") == SIGNATURE for reply in replies), "a thinking block is missing")
        return sent["max_tokens"], len(replies)

    def format_reply(self, reply: Generation, call_id: str) -> Json:
        content: list[Json] = [{"type": "thinking", "thinking": "", "signature": SIGNATURE}]
        if reply.call:
            content.append({"type": "tool_use", "id": call_id, "name": reply.call[0], "input": reply.call[1]})
        if reply.text:
            content.append({"type": "text", "text": reply.text})
        return {
            "id": "msg_1",
            "type": "message",
            "role": "assistant",
            "model": self.model,
            "content": content,
            "stop_reason": "max_tokens" if reply.is_cut_off else "tool_use" if reply.call else "end_turn",
            "usage": {
                "input_tokens": 0,
                "cache_creation_input_tokens": reply.prompt - reply.cached,
                "cache_read_input_tokens": reply.cached,
                "output_tokens": reply.thinking + reply.visible,
            },
        }

    def format_error(self, error: Rejected) -> Json:
        kind = {401: "authentication_error", 404: "not_found_error"}.get(error.status, "invalid_request_error")
        return {"type": "error", "error": {"type": kind, "message": error.message}}


class Gemini(Server):
    type, model, prices = "gemini", "gemini-3.6-flash", ("1.5", "0.15", "7.5")
    path = f"/v1beta/models/{model}:generateContent"
    key_header, key_prefix = "x-goog-api-key", ""

    def read_request(self, sent: Json) -> tuple[int, int]:
        calls = [part for content in sent["contents"] for part in content["parts"] if "functionCall" in part]
        require(all(part.get("thoughtSignature") == SIGNATURE for part in calls), "a thought_signature is missing")
        return sent["generationConfig"]["maxOutputTokens"], len(calls)

    def format_reply(self, reply: Generation, call_id: str) -> Json:
        parts: list[Json] = [{"text": reply.text}] if reply.text else []
        if reply.call:
            parts.append(
                {"functionCall": {"name": reply.call[0], "args": reply.call[1]}, "thoughtSignature": SIGNATURE}
            )
        content = {"role": "model", **({"parts": parts} if parts else {})}
        return {
            "candidates": [{"content": content, "finishReason": "MAX_TOKENS" if reply.is_cut_off else "STOP"}],
            "modelVersion": self.model,
            "usageMetadata": {
                "promptTokenCount": reply.prompt,
                "cachedContentTokenCount": reply.cached,
                "candidatesTokenCount": reply.visible,
                "thoughtsTokenCount": reply.thinking,
                "totalTokenCount": reply.prompt + reply.thinking + reply.visible,
            },
        }

    def reject_key(self, given: str) -> Rejected:
        return Rejected(400, f"API key not valid. Please pass a valid API key. {given}", "API_KEY_INVALID")

    def format_error(self, error: Rejected) -> Json:
        details = [{"@type": "type.googleapis.com/google.rpc.ErrorInfo", "reason": error.code}]
        status = "NOT_FOUND" if error.status == 404 else "INVALID_ARGUMENT"
        return {"error": {"code": error.status, "message": error.message, "status": status, "details": details}}


SERVERS = (Responses, Chat, Azure, Anthropic, Gemini, Ollama, Vllm, Gateway)
