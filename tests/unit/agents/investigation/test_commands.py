"""The commands and the benchmark."""

import asyncio
import json
import shutil
from pathlib import Path

import pytest
from aiohttp import test_utils, web

from bench import investigation as benchmark
from incident_commander.api import kinds
from tests.unit.adapters.llm.products import PRICE, build_completion
from tests.unit.agents.investigation.harness import Outage, claim
from tests.unit.cli.stage import Stage, incident, words

BUNDLE = Path(__file__).parents[2] / "released/data/bundle"
CAUSE = {"object": "Deployment/checkout", "symptom": "S1", "sentence": "PRICING_MODE is missing."}


@pytest.fixture
async def models(tmp_path):
    async def complete(request):
        last, (name, arguments) = (await request.json())["messages"][-1], ("summarise_logs", {})
        if last.get("tool_call_id") == "c1":
            claims = [claim("checkout lacks PRICING_MODE.", quote="KeyError: 'PRICING_MODE'")]
            name, arguments = "answer", {"claims": claims, "cause": CAUSE}
        call = {"id": "c1", "type": "function", "function": {"name": name, "arguments": json.dumps(arguments)}}
        return web.json_response(build_completion({"content": None, "tool_calls": [call]}))

    async with test_utils.RawTestServer(complete) as server:
        model = {"type": "openai-compatible", "url": str(server.make_url("/v1")), "model": "local", **PRICE}
        (tmp_path / "models.yaml").write_text(json.dumps({"models": {"own": model}}))
        yield f"--models={tmp_path}/models.yaml"


async def test_a_bundle_is_investigated_replayed_and_then_diagnosed_by_the_drafted_rule(models, tmp_path):
    command, saved, rule = Stage().run, tmp_path / "run.json", tmp_path / "rule.yaml"
    live = await asyncio.to_thread(command, "investigate", f"--bundle={BUNDLE}", models, f"--transcript={saved}")
    assert (live.code, "R1 summarise_logs" in words(live.err)) == (0, True), live
    assert command("investigate", f"--replay={saved}", f"--draft-rule={rule}").out == live.out
    diagnosis = await asyncio.to_thread(command, "diagnose", "bundle", str(BUNDLE), f"--rules={rule}")
    assert "PRICING_MODE is missing" in words(diagnosis.out)


async def test_ask_exits_with_1_if_no_claim_passes(models):
    stage = Stage(Outage())
    stage.cluster.put(kinds.INCIDENT, incident().to_json())
    result = await asyncio.to_thread(stage.run, "ask", "web-crash", "why at 9?", models, "-o", "json")
    assert (result.code, json.loads(result.out)["question"]) == (1, "why at 9?")


@pytest.mark.parametrize(
    ("arguments", "advice"), [((), "--models"), ((" ",), "question"), ((f"--replay={__file__}",), "not a transcript")]
)
def test_usage_errors(arguments, advice):
    result = Stage().run("investigate", *arguments)
    assert (result.code, advice in words(result.err)) == (2, True)


async def test_the_benchmark_scores_the_checked_cause(models, tmp_path, capsys):
    for keyword in ("PRICING_MODE", "certificate"):
        case = tmp_path / "cases" / keyword
        shutil.copytree(BUNDLE, case / "bundle")
        (case / "expected.yaml").write_text(f"objects: [Deployment/checkout]\nsays: [[{keyword}]]")
    await asyncio.to_thread(benchmark.main, [f"{tmp_path}/cases", models, f"--out={tmp_path}"])
    assert ", model 1\n" in capsys.readouterr().out
