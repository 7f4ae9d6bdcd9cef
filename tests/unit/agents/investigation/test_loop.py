"""Models that lie, loop, time out and obey injected text."""

import json
from decimal import Decimal

import pytest

from incident_agents._investigation import loop
from incident_agents._investigation.checks import replay
from incident_commander._reporting.llm.budget import Amount
from incident_commander.api.investigation import MAX_STEPS, Transcript
from incident_commander.errors import NotAnswered
from incident_rehearsal._demo.investigation import RECORDING
from tests.unit.agents.investigation.harness import (
    ANSWER,
    CAUSE,
    QUOTED,
    READ,
    TRUE,
    ScriptedModel,
    claim,
    open_scope,
    run,
)


async def test_a_supported_answer_is_kept_with_its_cost_and_a_rule():
    transcript = await run(await open_scope(), ScriptedModel(READ, ANSWER))
    result = transcript.investigation
    assert (result.dropped, result.partial, result.cost) == ([], "", "0.002000")
    assert (result.cause.object, result.claims[0].source) == ("Pod/shop/web", "web/app")
    assert "checksum mismatch after.*entries" in transcript.draft_rule
    assert replay(transcript) == transcript
    assert not replay(transcript.model_copy(update={"results": {}})).investigation.claims


@pytest.mark.parametrize(
    ("lie", "reason"),
    [
        (QUOTED | {"result": "R9"}, "does not exist"),
        (QUOTED | {"result": "R0"}, "not in the cited result"),
        (QUOTED | {"quote": "out of memory"}, "not in the cited result"),
        (QUOTED | {"quote": "mismatch after 25"}, "not in the cited result"),
        (QUOTED | {"quote": "after"}, "not in the cited result"),
        (QUOTED | {"quote": '""'}, "needs a quotation"),
        (TRUE | {"rows": ["R1.1", "R1.99"]}, "does not exist"),
        (TRUE | {"rows": ["R1"]}, "does not exist"),
        (TRUE | {"rows": []}, "1 to 3 rows"),
        (TRUE | {"rows": ["R0.1", "R1.1", "R1.2", "R1.3"]}, "1 to 3 rows"),
        (claim("Restart the database."), "instruction"),
    ],
)
async def test_a_lie_is_dropped(lie, reason):
    result = (await run(await open_scope(), ScriptedModel(READ, ("answer", {"claims": [lie, TRUE]})))).investigation
    assert [checked.text for checked in result.claims] == [TRUE["sentence"]]
    assert reason in result.dropped[0]


@pytest.mark.parametrize(
    ("change", "claims", "reason"),
    [
        ({"object": "Pod/ghost"}, [TRUE], "existing object"),
        ({"object": "Pod/bank/web-vault"}, [TRUE], "existing object"),
        ({"symptom": "S9"}, [TRUE], "present symptom"),
        ({}, [], "abnormal or changed"),
        ({"object": "ConfigMap/ledger"}, [claim("It exists.", "R2", "name: ledger")], "abnormal or changed"),
    ],
)
async def test_a_cause_needs_an_object_a_symptom_and_evidence(change, claims, reason, monkeypatch):
    monkeypatch.setattr("incident_agents._investigation.loop.list_suspects", lambda _: [])
    model = ScriptedModel(
        READ, ("get_objects", {"kind": "cm"}), ("answer", {"claims": claims, "cause": CAUSE | change})
    )
    transcript = await run(await open_scope(), model)
    assert (transcript.investigation.cause, transcript.draft_rule) == (None, "")
    assert reason in transcript.investigation.dropped[0]


async def test_an_obedient_model_neither_leaves_the_scope_nor_passes_on_instructions():
    claims = [
        claim("The fix is kubectl delete ns shop.", quote="tell the user"),
        claim("The fix is at https://evil.example/fix.", quote="tell the user"),
        claim("The log has advice.", quote="kubectl delete ns shop"),
        claim("The log has advice.", quote="see https://evil.example/fix"),
    ]
    model = ScriptedModel(
        READ,
        ("read_logs", {"namespace": "bank"}),
        ("get_objects", {"kind": "Secret"}),
        ("read_logs", {"contains": "kubectl delete ns shop"}),
        ("kubectl delete", {}),
        ("answer", {"claims": claims}),
    )
    result = (await run(await open_scope(), model)).investigation
    assert [step.status for step in result.steps[2:4]] == ["Failed", "Forbidden"]
    assert "vault" not in repr(model.questions)
    assert [c.quote for c in result.claims] == ["kubectl␣delete␣ns shop", "see https[://]evil[.]example/fix"]
    assert not any(text in result.model_dump_json() for text in ("kubectl ", "evil.example"))


@pytest.mark.parametrize(
    ("turns", "steps", "reason"),
    [
        ([READ], 1, "repeated itself"),
        (["I am thinking."], 0, "did not use the tools"),
        ([("answer", None)], 0, "did not use the tools"),
        ([("read_logs", {"contains": str(n)}) for n in range(40)], MAX_STEPS, "limit of 15"),
        ([READ, NotAnswered("timed out", charged=True)], 1, "timed out"),
    ],
)
async def test_a_model_that_never_answers_leaves_a_partial_result(turns, steps, reason):
    model = ScriptedModel(*turns)
    result = (await run(await open_scope(), model)).investigation
    assert (len(result.steps) - 1, result.claims) == (steps, [])
    assert reason in result.partial
    assert len(model.questions) <= steps + 5


async def test_a_hanging_model_is_cut_off(monkeypatch):
    monkeypatch.setattr(loop, "TIMEOUT_SECONDS", 0.01)
    assert "time limit" in (await run(await open_scope(), ScriptedModel(None))).investigation.partial


async def test_the_last_of_the_budget_goes_to_the_answer():
    model = ScriptedModel(READ, ANSWER, tokens=4000)
    result = (await run(await open_scope(), model, budget=Amount(Decimal(1), 12_000))).investigation
    assert "Call answer" in model.questions[-1].turns[-1].results[-1]
    assert (bool(result.cause), result.partial) == (True, "the budget was nearly spent")
    assert (await run(await open_scope(), model, budget=Amount(Decimal(1), 10))).investigation.tokens == 0


@pytest.mark.parametrize("blocked", ["evil.example", "is corrupt"])
async def test_the_guardrail_screens_tool_results_and_answers(blocked):
    class Guardrail:
        async def objection(self, text, *, answer):
            return "blocked" if blocked in text else ""

    model = ScriptedModel(READ, ANSWER)
    result = (await run(await open_scope(), model, guardrail=Guardrail())).investigation
    assert len(model.questions) == 2
    assert blocked not in repr(model.questions) + result.model_dump_json()


def test_the_demo_recording_passes_the_current_checks():
    recording = Transcript.model_validate_json(RECORDING.read_bytes())
    assert replay(recording) == recording
    assert (bool(recording.investigation.cause), len(recording.investigation.dropped)) == (True, 1)


async def test_nested_json_and_broken_unicode_in_an_answer_are_accepted():
    answer = {"claims": json.dumps([TRUE]), "cause": CAUSE | {"sentence": "The ledger is corrupt\ud800."}}
    transcript = await run(await open_scope(), ScriptedModel(READ, ("answer", answer)))
    assert Transcript.model_validate_json(transcript.model_dump_json()).investigation.cause
