"""A scripted OpenAI-compatible model: it lists the Events, then cites the first one and invents a second."""

import json
from contextlib import AsyncExitStack

from aiohttp import web

from e2e.cluster.parts.layout import NODE_ADDRESS
from e2e.harness.api import Json
from tests.ports import free_port
from tests.unit.adapters.llm.products import build_completion


async def start_model(stack: AsyncExitStack) -> list[str]:
    """Serve the model on the node's address, and return the chart values that let the investigator use it."""
    app, port = web.Application(), free_port()
    app.router.add_post("/v1/chat/completions", _complete)
    runner = web.AppRunner(app)
    await runner.setup()
    stack.push_async_callback(runner.cleanup)
    await web.TCPSite(runner, NODE_ADDRESS, port).start()
    options = {
        "type": "openai-compatible",
        "url": f"http://{NODE_ADDRESS}:{port}/v1",
        "model": "scripted",
        "inputPrice": "0.1",
        "outputPrice": "0.1",
        "priceDate": "2026-12-22",
    }
    return [
        "investigator.enabled=true,investigator.automatic=false",
        *(f"languageModels.models.scripted.{name}={value}" for name, value in options.items()),
    ]


async def _complete(request: web.Request) -> web.Response:
    body = await request.json()
    message: Json = {"role": "assistant", "refusal": "not scripted"}
    if "tools" in body:
        call: Json = {"id": f"call-{len(body['messages'])}", "type": "function", "function": _choose_call(body)}
        call["function"]["arguments"] = json.dumps(call["function"]["arguments"])
        message = {"role": "assistant", "tool_calls": [call]}
    usage = {"prompt_tokens": 1, "completion_tokens": 1, "total_tokens": 2}
    return web.json_response(build_completion(message) | {"usage": usage})


def _choose_call(body: Json) -> Json:
    results = [message["content"] for message in body["messages"] if message["role"] == "tool"]
    if not results:
        return {"name": "list_events", "arguments": {}}
    claims = [{"sentence": "A pod has a warning.", "rows": [row]} for row in ("R1.1", "R9.1")]
    return {"name": "answer", "arguments": {"claims": claims}}
