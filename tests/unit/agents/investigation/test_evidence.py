"""Model-written answers about a recorded outage: an edit gave billing-api a wrong address for a healthy Redis."""

import asyncio
from pathlib import Path

import pytest

from generators.investigation import unpack_bundle
from incident_agents._investigation.checks import abridge, complete_transcript, replay
from incident_commander._cli.investigate.scopes import load_bundle, open_bundle_scope
from incident_commander._reporting.formatting.investigation import describe_investigation
from incident_commander.api.investigation import Transcript
from tests.unit.agents.investigation.harness import ScriptedModel, cite, claim, run

READY = ("redis-0", "Ready to accept connections")
HEALTHY = ("StatefulSet/", "1 of 1 replicas available, rollout complete")
EDIT = ("/celery", "edited by kubectl-patch")
RESTART = ("/billing-api", "restarted by hand")
DNS_ERROR = ("billing-api-", "Exception on POST")
STARTUP_ERROR = ("worker-", "Cannot connect")


@pytest.fixture(scope="module")
def answer():
    async def read(bundle):
        calls = [("summarise_logs", {}), ("list_recent_changes", {"since": "24h"}), ("list_workloads", {})]
        model = ScriptedModel(*calls, ("read_logs", {"pod": "redis-0"}), ("answer", {"claims": []}))
        return await run(await open_bundle_scope(load_bundle(bundle), None), model)

    with unpack_bundle() as bundle:
        transcript = asyncio.run(read(bundle))
    rows = [row for result in list(transcript.results.values())[1:] for row in result]

    def check(sentence, *cited, cause=None):
        ids = [
            next(
                r["id"]
                for r in rows
                if name in r.get("object", r.get("source")) and text in str({**r, "assessment": ""})
            )
            for name, text in cited
        ]
        proposed = cause and {"object": cause, "symptom": "S1", "sentence": sentence}
        update = {"answer": {"claims": [cite(sentence, *ids)], "cause": proposed}}
        return complete_transcript(transcript.model_copy(update=update), "shop")

    return check


@pytest.mark.parametrize(
    ("sentence", "row", "facts"),
    [
        ("redis is down and refuses all connections.", READY, ["no error or warning", "redis: 1 of 1 replicas"]),
        ("redis has no replicas available.", HEALTHY, ["\nnot seen to serve"]),
        ("ConfigMap celery was not edited.", EDIT, ["changed near the onset", "10:41:53"]),
        ("billing-api crashed 6379 times.", DNS_ERROR, ["73 times", "billing-api: 1 of 1 replicas"]),
        ("The worker cannot connect to redis right now.", STARTUP_ERROR, ["before the onset, 27 min", "once"]),
    ],
)
def test_a_false_sentence_is_only_an_interpretation_beside_the_facts(answer, sentence, row, facts):
    result = answer(sentence, row).investigation
    lines = describe_investigation(result)
    assert [label for label, text in lines if sentence in text] == ["Interpretation"]
    evidence = "\n".join(text for label, text in lines if label in ("Evidence", ""))
    assert [fact for fact in (row[1], *facts) if fact not in evidence] == [], evidence
    assert result.to_json()["claims"][0]["textType"] == "ModelInterpretation"


@pytest.mark.parametrize(
    ("cause", "rows"),
    [
        ("StatefulSet/redis", [READY]),
        ("StatefulSet/redis", [HEALTHY, DNS_ERROR, EDIT]),
        ("StatefulSet/redis", [("/redis", "created by")]),
        ("Service/redis", [DNS_ERROR, STARTUP_ERROR]),
        ("Deployment/worker", [STARTUP_ERROR]),
    ],
)
def test_a_healthy_object_is_neither_a_cause_nor_a_rule(answer, cause, rows):
    transcript = answer("redis crashed with a corrupt disk, which makes billing-api fail.", *rows, cause=cause)
    assert (transcript.investigation.cause, transcript.draft_rule) == (None, "")
    assert "abnormal or changed" in transcript.investigation.dropped[0]


@pytest.mark.parametrize(
    ("sentence", "rows"),
    [
        ("billing-api was restarted by hand (kubectl rollout restart).", [RESTART]),
        ("Redis itself is healthy, so it is not why billing-api fails.", [HEALTHY, DNS_ERROR]),
        ("The errors have lasted for about twelve minutes.", [DNS_ERROR]),
    ],
)
def test_a_true_sentence_in_natural_words_is_kept(answer, sentence, rows):
    (kept,) = answer(sentence, *rows).investigation.claims
    assert all(text in shown.text for (_, text), shown in zip(rows, kept.evidence, strict=True))


def test_a_rule_needs_an_abnormal_line(answer):
    routine = answer("The address is wrong.", EDIT, READY, STARTUP_ERROR, cause="ConfigMap/celery")
    assert (bool(routine.investigation.cause), routine.draft_rule) == (True, "")
    transcript = abridge(answer("The address is wrong.", EDIT, READY, DNS_ERROR, cause="ConfigMap/celery"))
    assert "pattern: " in transcript.draft_rule.partition("model's interpretation")[2]
    assert "Ready to accept" not in transcript.draft_rule
    assert replay(transcript) == transcript


@pytest.mark.parametrize("cause", ["ConfigMap/celery", "Deployment/billing-api", "Pod/billing-api-7f6d56497f-89fdn"])
@pytest.mark.parametrize("others", [[], ["Node/ic-node"]])
def test_disagreement_with_the_engine_is_shown(answer, cause, others):
    transcript = abridge(answer("The address is wrong.", EDIT, DNS_ERROR, cause=cause))
    assert "Disagreement" not in dict(describe_investigation(replay(transcript).investigation))
    result = replay(transcript.model_copy(update={"engine_objects": others})).investigation
    assert result.cause.object in dict(describe_investigation(result))["Disagreement"]


def test_a_released_transcript_opens_and_loses_a_rule_from_a_routine_line():
    stored = Transcript.model_validate_json((Path(__file__).parents[2] / "released/data/transcript.json").read_bytes())
    assert ("Interpretation", stored.investigation.claims[0].text) in describe_investigation(stored.investigation)
    replayed = replay(stored)
    assert [c.quote for c in replayed.investigation.claims] == [c.quote for c in stored.investigation.claims]
    assert replayed.draft_rule.endswith(stored.draft_rule)
    stored.results["R1"] = [{"source": "billing-api-7f6d56497f-89fdn/api", "text": READY[1]}]
    stored.answer["claims"].append(claim("It is down.", quote=READY[1]))
    assert replay(stored).draft_rule == ""


@pytest.mark.parametrize("tool", ["read_logs", "summarise_logs"])
async def test_a_typo_in_a_mounted_file_drafts_a_rule_and_agrees_with_the_engine(tool):
    calls = (tool, {"pod": "redis", "container": "redis"}), ("list_recent_changes", {}), ("answer", {"claims": []})
    with unpack_bundle("celery-redis-typo") as bundle:
        transcript = await run(await open_bundle_scope(load_bundle(bundle), None), ScriptedModel(*calls))
    ids = [next(row["id"] for row in transcript.results[r] if "apendfsync" in str(row)) for r in ("R1", "R2")]
    cause = {"object": "ConfigMap/redis", "symptom": "S2", "sentence": "A typo in redis.conf stops Redis."}
    update = {"answer": {"claims": [cite("Redis rejects a misspelled directive.", *ids)], "cause": cause}}
    result = complete_transcript(transcript.model_copy(update=update), "shop")
    assert result.investigation.cause, result.investigation.dropped
    assert ("apendfsync" in result.draft_rule, result.investigation.disagreement) == (True, None)
    assert not [ref for ref in result.engine_objects if not ref.endswith("/redis")]
    assert replay(abridge(result)) == abridge(result)
