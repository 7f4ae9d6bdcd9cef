"""What the model learns about fixes, settings and stack traces."""

from types import SimpleNamespace

import pytest

from incident_agents._investigation.briefing import build_briefing
from incident_agents._investigation.connections import connect_to_symptoms
from incident_agents._investigation.scope import Sources, open_live_scope
from incident_agents._investigation.tools.logs import read_logs
from incident_commander._core.ports.language_model import ToolSpec
from incident_commander._facts.redaction.settings import is_harmless
from incident_commander._processes.runtime.investigating import run_investigation
from incident_commander._processes.runtime.language_models import Configuration
from incident_commander._reporting.llm.budget import DEFAULT
from incident_commander.api import kinds
from incident_commander.api.incident import Check, CheckResult, Phase, TimelineEntry, Verification
from incident_commander.api.investigation import ToolStatus
from incident_commander.api.reasons import Reason
from tests.unit.agents.investigation import harness
from tests.unit.agents.investigation.harness import ANSWER, CLOCK, READ, Outage, ScriptedModel, open_scope, run
from tests.unit.cli.stage import NOW, applied, incident

TRACEBACK = 'Traceback (most recent call last):\n  File "geo.py", line 1, in load\n    open(path)\n'
REAL_ERROR = "ERROR query failed\n    at query (db.js:7:1)"


@pytest.mark.parametrize(
    "noise",
    [
        "Error: EACCES: permission denied\n    at open (fs.js:1:1)\n    at load (geo.js:2:1)",
        f"{TRACEBACK}OSError: EACCES",
        f"ERROR cannot load\n{TRACEBACK}OSError: EACCES",
    ],
)
async def test_an_excluded_message_takes_its_stack_trace_with_it(noise, monkeypatch):
    monkeypatch.setattr(harness, "LOG", f"INFO ready\n{noise}\n{REAL_ERROR}\n    at run (node_modules/a.js:1:1)\n")
    result = await read_logs(await open_scope(), exclude="eacces|node_modules")
    assert "\n".join(row.text for row in result.rows) == f"INFO ready\n{REAL_ERROR}"


async def test_a_secret_is_connected_to_the_symptom_of_its_reader():
    cluster = Outage()
    pod = await cluster.get(kinds.POD, "shop", "web")
    pod["spec"]["containers"][0]["envFrom"] = [{"secretRef": {"name": "db"}}]
    cluster.put(kinds.POD, pod)
    assert connect_to_symptoms(await open_scope(cluster))["Secret/shop/db"] == ["S1"]


def test_the_name_of_a_queue_is_shown_like_the_queue():
    names = ("QUEUE", "QUEUE_NAME", "topicName", "USER_NAME", "QUEUE_PASSWORD")
    assert [is_harmless(name, "orders") for name in names] == [True, True, True, False, False]


def test_an_earlier_fix_has_the_reason_for_its_undo_and_its_measurements():
    execution = applied()
    checks = [Check(name="Errors", result=CheckResult.FAIL, message="100% of requests fail")]
    verification = Verification(attempt_id=execution.attempts[0].id, checks=checks)
    entry = TimelineEntry(at=NOW, actor="coordinator", reason=Reason.ROLLING_BACK, message="it did not help")
    escalated = incident(Phase.ESCALATED, execution=execution, verification=verification, timeline=[entry])
    (fix,) = build_briefing(escalated)["earlierFixes"]
    assert (fix["results"], fix["measurements"]) == (["it did not help"], ["Fail: 100% of requests fail"])


async def test_the_next_investigation_learns_of_a_refused_preview():
    async def refuse(name, arguments):
        return ToolStatus.FAILED, {"refusals": [{"reason": "NotAllowed", "message": "Jobs are not allowed"}]}

    specs = (ToolSpec("preview_fix", "", {}),)
    fixes = SimpleNamespace(specs=specs, briefing={}, submitted=None, advice=None, call=refuse)
    config = Configuration(
        {"model": ScriptedModel(READ, ("preview_fix", {"steps": "suspend"}), ANSWER)}, {}, DEFAULT, None
    )
    transcript = await run_investigation(config, await open_scope(), "Why?", lambda _: None, fixes=fixes)
    (fix,) = build_briefing(incident(Phase.ESCALATED, investigation=transcript.investigation))["earlierFixes"]
    assert (fix["steps"], fix["message"]) == (["steps: suspend"], "Jobs are not allowed")


async def test_a_fix_during_the_conversation_is_reported_once_and_allows_a_fresh_read(monkeypatch):
    cluster, waiting = Outage(), incident(Phase.AWAITING_APPROVAL)
    cluster.put(kinds.INCIDENT, waiting.to_json())

    class OvertakenModel(ScriptedModel):
        async def ask(self, question):
            if len(self.questions) == 1:
                cluster.put(kinds.INCIDENT, incident(Phase.VERIFYING, execution=applied()).to_json())
                monkeypatch.setattr(harness, "LOG", "INFO serving again")
            return await super().ask(question)

    model = OvertakenModel(READ, READ, READ, ANSWER)
    await run(await open_live_scope(Sources(cluster), CLOCK, "shop", waiting), model)
    results = [turn.results[0] for turn in model.questions[-1].turns[:3]]
    assert ["changed the cluster" in result for result in results] == [False, True, False]
    assert "serving again" in results[1]
    assert results[2].startswith("Refused")
