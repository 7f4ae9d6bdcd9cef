"""An automatic investigation reads shared objects, and a model that tries to publish their content cannot."""

import json

import pytest

from incident_agents._investigation.checks import abridge, replay
from incident_agents._investigation.tools import TOOLS
from incident_agents._investigation.tools.support.shared import list_shared_entries
from incident_commander._core.ports.language_model import ToolSpec
from incident_commander._processes.runtime.investigating import run_investigation
from incident_commander._processes.runtime.language_models import Configuration
from incident_commander._reporting.llm.budget import DEFAULT
from incident_commander.api import kinds
from incident_commander.api.investigation import ToolStatus
from incident_commander.errors import NotAnswered
from tests.unit.agents.investigation.harness import ScriptedModel, cite
from tests.unit.agents.investigation.test_causes import POD_RULE
from tests.unit.agents.investigation.test_fix_evidence import open_journal
from tests.unit.fixes.journal.test_timeline import data, workload
from tests.unit.reporting.change_queries.test_queries import Server

PRIVATE, HOOK = "tulip", "MutatingWebhookConfiguration/policy"
READ_SHARED, DONE = ("read_shared_changes", {}), ("answer", {"claims": []})


class Fixes:
    specs = tuple(ToolSpec(name, "", {"type": "object"}) for name in ("preview_fix", "propose_fix", "advise_fix"))
    briefing, submitted, advice = {}, None, None

    def __init__(self):
        self.calls = []

    async def call(self, name, arguments):
        self.calls.append((name, arguments))
        return ToolStatus.OK, {}


async def open_shop(**sources):
    shop = Server()
    shop.put(kinds.DEPLOYMENT, "web", workload("web") | {"status": {"replicas": 1, "unavailableReplicas": 1}})
    for name, ttl in (("first", 30), (PRIVATE, 7731)):
        hook = {"rules": [POD_RULE], "name": name}
        shop.put(kinds.MUTATING_WEBHOOK, "policy", {"webhooks": [hook]}, after=60)
        shop.put(kinds.MUTATING_WEBHOOK, "unrelated", {"webhooks": [{"name": f"{name}-elsewhere"}]})
        shop.put(kinds.CONFIG_MAP, "coredns", data(ttl=ttl), namespace="kube-system")
    return await open_journal(shop, **{"reads_shared": True, **sources})


async def run(scope, *turns):
    """Return the model, the transcript and all that leaves the investigator."""
    model, fixes, steps = ScriptedModel(*turns), Fixes(), []
    config = Configuration({"model": model}, {}, DEFAULT)
    transcript = await run_investigation(config, scope, "Why?", steps.append, fixes=fixes)
    return model, transcript, f"{transcript.model_dump_json()} {steps} {json.dumps(fixes.calls)}"


@pytest.mark.parametrize("sources", [{"reads_shared": False}, {"has_asker": True}])
async def test_the_tool_is_opt_in_and_never_widens_an_askers_permissions(sources):
    model, *_ = await run(await open_shop(**sources), READ_SHARED, DONE)
    assert model.questions[1].turns[0].results[0].startswith("Refused")


async def test_the_other_tools_still_show_no_content():
    scope = await open_shop()
    change_id = list_shared_entries(scope)[0].id
    for tool, arguments in (
        ("list_recent_changes", {"since": "24h"}),
        ("read_manifests", {"objects": f"{HOOK},cm/kube-system/coredns", "before": change_id}),
        ("get_objects", {"kind": "MutatingWebhookConfiguration"}),
        ("get_objects", {"contains": PRIVATE}),
    ):
        result = (await TOOLS[tool].call(scope, "R1", arguments)).model_dump_json()
        assert (PRIVATE in result, "7731" in result) == (False, False), tool


async def test_a_shared_cause_is_named_and_reverted_without_the_models_text():
    scope = await open_shop()
    change_id = next(entry.id for entry in list_shared_entries(scope) if entry.ref == HOOK)
    step = {"target": PRIVATE, "revert": change_id, "parameters": {"a": PRIVATE}}
    claim = cite(PRIVATE, "R1.2") | {"quote": PRIVATE, "result": PRIVATE}
    model, transcript, published = await run(
        scope,
        READ_SHARED,
        ("preview_fix", {"steps": json.dumps([step]), "note": PRIVATE}),
        ("propose_fix", {"reason": PRIVATE}),
        ("answer", {"claims": [claim], "cause": {"object": HOOK, "symptom": "S1", "sentence": PRIVATE}}),
    )
    seen = model.questions[1].turns[0].results[0]
    assert (PRIVATE in seen, "30 → 7731" in seen, "elsewhere" in seen) == (True, True, False)
    assert (PRIVATE in published, "7731" in published) == (False, False)
    assert json.dumps({"target": HOOK, "revert": change_id}) in published
    stored = abridge(transcript)
    assert (stored.investigation.cause.object, stored.investigation.cause.caution) == (HOOK, None)
    assert replay(stored).investigation == stored.investigation


@pytest.mark.parametrize(
    "turn",
    [
        ("preview_fix", {"steps": [{"target": "configmap/web", "patch": {"data": {"a": PRIVATE}}}]}),
        ("preview_fix", {"steps": [{"target": "configmap/web", "revert": PRIVATE}]}),
        ("preview_fix", {"steps": PRIVATE}),
        ("advise_fix", {"advice": PRIVATE}),
        ("query_metrics", {"promql": f'absent(up{{a="{PRIVATE}"}})'}),
        ("read_shared_changes", {"name": PRIVATE, PRIVATE: 1}),
        (PRIVATE, {}),
        (
            "answer",
            {"claims": [cite("A.", PRIVATE)], "cause": dict.fromkeys(("object", "symptom", "sentence"), PRIVATE)},
        ),
        json.dumps({"claims": [cite(PRIVATE, "R1.1")]}),
        NotAnswered(f"the request had {PRIVATE}"),
    ],
)
async def test_no_way_of_copying_the_content_publishes_it(turn):
    *_, published = await run(await open_shop(), READ_SHARED, turn)
    assert PRIVATE not in published


async def test_an_investigation_that_reads_no_shared_object_keeps_its_text():
    answer = ("answer", {"claims": [cite("No pod is ready.", "R0.1")]})
    *_, published = await run(await open_shop(), ("read_shared_changes", {"name": "absent"}), answer)
    assert "No pod is ready." in published
