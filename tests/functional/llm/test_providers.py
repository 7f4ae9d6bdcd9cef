"""Each provider's real client library against a loopback server that enforces the provider's rules."""

import asyncio
import logging
import re
import socket
import subprocess
import sys
import traceback
from dataclasses import replace
from decimal import Decimal
from types import SimpleNamespace

import pytest
import yaml
from aiohttp import web
from typer.testing import CliRunner

from incident_commander._adapters.clock import SystemClock
from incident_commander._adapters.llm import DRIVERS
from incident_commander._cli.apps import full_app
from incident_commander._core.ports.language_model import ToolSpec
from incident_commander._processes.runtime.investigating import run_investigation
from incident_commander._processes.runtime.language_models import Configuration
from incident_commander._processes.user_requests.fix_proposals.investigator import _TOOLS as FIX_TOOLS
from incident_commander._reporting.llm.budget import DEFAULT, Amount
from incident_commander.errors import ConfigurationError, ModelFailure, NotAnswered
from tests.functional.llm.providers import SERVERS, Anthropic, Azure, Gateway, Gemini, Ollama, Responses
from tests.unit.agents.investigation.harness import READ, cite, open_scope, run
from tests.unit.reporting.llm.scripted import SAY

CHECK_CALLS = [READ, ("answer", {"claims": [cite("The error code is 48213.", "R1.1")]})]


@pytest.fixture(autouse=True)
def only_loopback(monkeypatch):
    """Refuse and report any other address, such as one for telemetry or prices."""
    others, resolve, connect = [], socket.getaddrinfo, socket.socket.connect

    def admit(host):
        if host not in ("127.0.0.1", b"127.0.0.1"):
            others.append(host)
            raise OSError("only loopback is allowed")

    monkeypatch.setattr(socket, "getaddrinfo", lambda host, *args, **more: admit(host) or resolve(host, *args, **more))
    monkeypatch.setattr(socket.socket, "connect", lambda self, address: admit(address[0]) or connect(self, address))
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    yield
    assert others == []


@pytest.fixture
def sleeps(monkeypatch):
    delays = []

    async def sleep(self, seconds):
        delays.append(seconds)

    monkeypatch.setattr(SystemClock, "sleep", sleep)
    return delays


@pytest.fixture(params=SERVERS, ids=lambda server: server.__name__)
async def server(request):
    async with (started := request.param()).serving():
        yield started


def only(*servers):
    return pytest.mark.parametrize("server", servers, indirect=True, ids=lambda server: server.__name__)


def assert_charged_as_billed(server, result):
    fresh, cached, output = map(Decimal, server.prices)
    costs = (
        fresh * (r.prompt - r.cached) + cached * r.cached + output * (r.thinking + r.visible) for r in server.billed
    )
    assert Decimal(result.cost) == round(sum(costs) / 1_000_000, 6)
    assert result.tokens == sum(reply.prompt + reply.thinking + reply.visible for reply in server.billed)


def build_error(status, message="try later", **headers):
    return web.json_response({"error": {"code": status, "message": message}}, status=status, headers=headers)


async def check_model(server, folder, key=None, **options):
    entry = {"type": server.type, **server.options(folder, key or server.key), **options}
    (path := folder / "models.yaml").write_text(yaml.safe_dump({"models": {"main": entry}}))
    environment = {"INCIDENT_COMMANDER_LANGUAGE_MODELS_FILE": str(path)}
    result = await asyncio.to_thread(CliRunner().invoke, full_app(), ["check-model"], env=environment)
    return result.exit_code, " ".join(result.output.split())


async def test_an_investigation_replays_reasoning_and_pays_for_thinking(server, tmp_path):
    result = (await run(await open_scope(), server.reached(DRIVERS, tmp_path))).investigation
    assert (result.partial, bool(result.cause), len(server.billed)) == ("", True, 2)
    assert_charged_as_billed(server, result)
    assert not [name for name in server.headers if name.startswith(("x-stainless", "x-goog-api-client", "trace"))]


async def test_the_fix_tools_schemas_reach_the_provider(server, tmp_path):
    specs = tuple(ToolSpec(name, text, shape.model_json_schema()) for name, (shape, text) in FIX_TOOLS.items())
    fixes = SimpleNamespace(specs=specs, briefing={}, submitted=None, advice=None)
    config = Configuration({"main": server.reached(DRIVERS, tmp_path)}, {}, DEFAULT)
    transcript = await run_investigation(config, await open_scope(), "Why?", lambda _: None, fixes=fixes)
    assert (transcript.investigation.partial, "'patch'" in str(server.requests[0]["tools"])) == ("", True)


async def test_other_tasks_get_json(server, tmp_path):
    reply = await server.reached(DRIVERS, tmp_path).ask(SAY.question("[]"))
    assert SAY.read(reply.text).word == "yes"
    assert "word" in str(server.requests[-1]).replace(SAY.system, "")


async def test_the_output_limit_is_raised_after_a_cut_off_and_stays_raised(server, tmp_path):
    server.thinking = 4000
    result = (await run(await open_scope(), server.reached(DRIVERS, tmp_path))).investigation
    assert (bool(result.cause), [reply.is_cut_off for reply in server.billed]) == (True, [True, False, False])
    assert_charged_as_billed(server, result)


@only(Anthropic)
async def test_endless_thinking_stays_within_the_budget(server, tmp_path):
    server.thinking = 10**6
    server.read_request = lambda sent: (sent["max_tokens"], 0)
    budget = Amount(Decimal("0.40"), 200_000)
    result = (await run(await open_scope(), server.reached(DRIVERS, tmp_path), budget=budget)).investigation
    assert result.partial
    assert Decimal("0.2") < Decimal(result.cost) <= budget.dollars
    assert_charged_as_billed(server, result)


async def test_rate_limits_and_server_errors_are_retried_only_by_the_loop(server, tmp_path, sleeps):
    server.failures = [build_error(429, **{"Retry-After": "7"}), build_error(503), build_error(500)]
    result = (await run(await open_scope(), server.reached(DRIVERS, tmp_path))).investigation
    assert (bool(result.cause), sleeps) == (True, [7, 2, 4])
    assert_charged_as_billed(server, result)


async def test_a_delay_beyond_the_deadline_is_not_waited_for(server, tmp_path, sleeps):
    server.failures = [build_error(429, **{"Retry-After": "3600"})]
    result = (await run(await open_scope(), server.reached(DRIVERS, tmp_path))).investigation
    assert ("429" in result.partial, sleeps, len(server.requests)) == (True, [], 1)


async def test_a_wrong_key_is_named_but_never_shown(server, tmp_path, caplog):
    caplog.set_level(logging.DEBUG)
    model = server.reached(DRIVERS, tmp_path, wrong := "opaque0wrong0credential")
    with pytest.raises(NotAnswered) as error:
        await model.ask(SAY.question("[]"))
    assert (error.value.failure, error.value.charged) == (ModelFailure.KEY, False)
    transcript = await run(await open_scope(), model)
    code, output = await check_model(server, tmp_path, wrong)
    assert (code, "FAIL the key is" in output) == (1, True)
    shown = "".join(traceback.format_exception(error.value)) + transcript.model_dump_json() + caplog.text + output
    assert wrong not in shown


@pytest.mark.parametrize(
    ("response", "message", "charged"),
    [
        (lambda: web.Response(status=307, headers={"Location": "/elsewhere"}), "307", False),
        (lambda: web.json_response({"text": "x" * 2_000_000}), "more than", True),
        (lambda: web.Response(text="<html>Sign in</html>", content_type="text/html"), "", True),
    ],
    ids=["redirect", "endless", "html"],
)
async def test_an_unusable_response_fails_after_one_request(server, tmp_path, response, message, charged):
    server.failures = [response()]
    with pytest.raises(NotAnswered, match=message or None) as error:
        await server.reached(DRIVERS, tmp_path).ask(SAY.question("[]"))
    assert (error.value.charged, len(server.requests)) == (charged, 1)


@only(Responses, Azure, Anthropic, Gemini, Ollama)
async def test_the_url_may_include_the_version_or_the_endpoint(server, tmp_path):
    version = re.match(r".*/v1(beta)?", server.path)[0]
    for path in ("/", version, f"{version}/", server.path):
        model = DRIVERS[server.type].make(server.options(tmp_path, server.key) | {"url": server.url + path})
        assert (await model.ask(SAY.question("[]"))).text, path


@only(Responses, Anthropic, Gemini)
async def test_a_failed_connection_is_reported_with_its_cause(server, tmp_path):
    options = server.options(tmp_path, server.key) | {"url": server.url.replace("http:", "https:")}
    with pytest.raises(NotAnswered, match="SSL"):
        await DRIVERS[server.type].make(options).ask(SAY.question("[]"))


async def test_a_silent_server_times_out_and_is_charged(server, tmp_path):
    server.trouble = "silent"
    with pytest.raises(NotAnswered, match="timed out") as error:
        await server.reached(DRIVERS, tmp_path).ask(replace(SAY.question("[]"), seconds=0.1))
    assert error.value.charged


@only(Responses)
async def test_the_key_may_come_from_the_environment(server, monkeypatch):
    model = DRIVERS["openai"].make({"url": server.url, "model": server.model})
    monkeypatch.delenv("OPENAI_API_KEY", raising=False)
    with pytest.raises(NotAnswered, match="set apiKeyFile or OPENAI_API_KEY"):
        await model.ask(SAY.question("[]"))
    monkeypatch.setenv("OPENAI_API_KEY", server.key)
    assert (await model.ask(SAY.question("[]"))).text


@only(Ollama, Gateway)
async def test_an_investigation_ends_when_the_server_drops_messages(server, tmp_path):
    server.context_window = 2048
    result = (await run(await open_scope(), server.reached(DRIVERS, tmp_path))).investigation
    assert (result.cause, "OLLAMA_CONTEXT_LENGTH" in result.partial) == (None, True)


async def test_the_check_passes_a_working_model(server, tmp_path):
    server.calls = CHECK_CALLS
    code, output = await check_model(server, tmp_path)
    assert (code, "used the tool's result" in output) == (0, True), output


@only(Gateway)
async def test_the_check_passes_a_server_that_estimates_four_characters_per_token(server, tmp_path):
    server.calls, server.characters_per_token = CHECK_CALLS, 4
    code, output = await check_model(server, tmp_path)
    assert (code, "kept a prompt" in output) == (0, True), output


async def test_the_check_names_a_wrong_model(server, tmp_path):
    code, output = await check_model(server, tmp_path, model="other", **Ollama.settings)
    assert (code, "the model was not found" in output) == (1, True), output


@only(Responses)
async def test_the_check_names_a_wrong_parameter(server, tmp_path):
    code, output = await check_model(server, tmp_path, effort="max")
    assert (code, "a parameter was rejected" in output, "reasoning.effort" in output) == (1, True, True), output


@only(Ollama, Gateway)
@pytest.mark.parametrize("window", [2048, 4096, 16384])
async def test_the_check_names_a_context_window_that_drops_messages(server, tmp_path, window):
    server.calls, server.context_window = CHECK_CALLS, window
    code, output = await check_model(server, tmp_path)
    assert (code, "OLLAMA_CONTEXT_LENGTH" in output) == (1, True), output


@pytest.mark.parametrize("type_", ["openai", "azure", "anthropic", "gemini", "ollama", "vllm"])
def test_an_unknown_price_is_not_zero(type_):
    with pytest.raises(ConfigurationError, match="set inputPrice and outputPrice"):
        DRIVERS[type_].check({"model": "unlisted", "url": "http://127.0.0.1:1"})


WITHOUT_THE_EXTRA = """
import asyncio, pathlib, sys
for module in ("pydantic_ai", "genai_prices", "openai", "anthropic", "google.genai", "httpx2"):
    sys.modules[module] = None
from incident_commander._adapters.llm import DRIVERS
from incident_commander._cli.apps import full_app
from incident_commander._processes.runtime.language_models import parse_model_config
from tests.unit.adapters.llm.products import Bedrock
from tests.unit.reporting.llm.scripted import SAY

async def ask(server):
    async with server.serving():
        print((await server.reached(DRIVERS, pathlib.Path(sys.argv[1])).ask(SAY.question("[]"))).text)

full_app()
asyncio.run(ask(Bedrock()))
parse_model_config("models: {main: {type: gemini, model: gemini-3.6-flash, url: 'http://127.0.0.1:1'}}")
"""


def test_bedrock_works_without_the_extra(tmp_path, pytestconfig):
    command = [sys.executable, "-c", WITHOUT_THE_EXTRA, tmp_path]
    result = subprocess.run(command, capture_output=True, text=True, cwd=pytestconfig.rootpath, check=False)
    assert result.stdout == '{"word": "yes"}\n', result.stderr
    assert result.stderr.endswith("pip install 'incident-commander[models]'\n")
