"""The investigator process with its callers: the console, Slack and the coordinator."""

import asyncio
import json
from decimal import Decimal
from types import SimpleNamespace

import pytest
from aiohttp import test_utils, web

from incident_agents._investigation.checks import replay
from incident_agents._investigation.scope import Sources
from incident_commander._adapters.chat.slack import SlackButtons
from incident_commander._cli.checks.gather import _review_token
from incident_commander._core.ports.investigator import Asker
from incident_commander._processes.console.identity.reviews import Reviewer
from incident_commander._processes.coordinator.investigation_due import needs_investigation
from incident_commander._processes.coordinator.investigations import Investigations
from incident_commander._processes.notifier.questions import Questions
from incident_commander._processes.runtime.investigator import AUDIENCE, InvestigatorService
from incident_commander._processes.runtime.investigator_client import connect_investigator
from incident_commander._processes.runtime.language_models import Configuration
from incident_commander._reporting.llm.budget import DEFAULT, Period
from incident_commander._reporting.llm.ledger import read_cluster_spending
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import DestinationStatus, Phase
from incident_commander.api.investigation import DEFAULT_QUESTION, Transcript
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.errors import NotAnswered
from incident_commander.settings import Settings
from tests.unit.adapters.chat.socket_mode import CHANNEL, SocketMode
from tests.unit.agents.investigation.harness import ANSWER, CAUSE, CLOCK, NOW, READ, Outage, ScriptedModel
from tests.unit.cli.stage import FakeCluster, incident
from tests.unit.processes.console.rest.harness import PATH, Identity, connect


def build_incident(phase=Phase.ESCALATED, cause=Cause.UNKNOWN, confidence=45):
    base = incident(phase)
    top = base.status.hypotheses[0].model_copy(update={"cause": cause, "confidence": confidence})
    status = {
        "hypotheses": [top],
        "plan": None,
        "finished_at": NOW,
        "told": {"slack": DestinationStatus(thread=f"{CHANNEL}:1.2")},
    }
    return base.model_copy(update={"status": base.status.model_copy(update=status)})


@pytest.fixture
async def system(tmp_path):
    cluster, costs, model, token = Outage(), FakeCluster(), ScriptedModel(READ, ANSWER), tmp_path / "caller"
    cluster.put(kinds.INCIDENT, build_incident().to_json())
    token.write_text(f"console/{AUDIENCE}")
    service = InvestigatorService(Configuration({"model": model}, {}, DEFAULT), Sources(cluster), CLOCK, proposes=True)

    async def read_spent():
        return (await read_cluster_spending(costs, OPERATOR_NAMESPACE, NOW))[Period.HOUR].dollars

    async with test_utils.RawTestServer(service.handle) as server:
        settings = Settings(investigator_url=str(server.make_url("")), investigator_token_file=token)
        client = connect_investigator(settings, costs, CLOCK)
        yield SimpleNamespace(cluster=cluster, model=model, token=token, client=client, read_spent=read_spent)


async def test_the_console_streams_an_answer_and_charges_the_ledger(system):
    async with connect(Identity(system.cluster), investigator=system.client) as console:
        response = await console.post(f"{PATH}/ask", json={"question": "Why?"})
        assert (await console.post(f"{PATH}/ask", json={"question": " "})).is_client_error
        system.cluster.allowed = lambda asked: asked["resource"] == "incidents"
        assert "ann cannot list pods" in (await console.post(f"{PATH}/ask", json={"question": "Why?"})).text
    lines = [json.loads(line) for line in response.text.splitlines()]
    assert [line["step"]["tool"] for line in lines if "step" in line] == ["list_symptoms", "read_logs"]
    assert lines[-1]["transcript"]["investigation"]["cause"]["text"] == CAUSE["sentence"]
    assert (await system.read_spent(), system.cluster.writes) == (Decimal("0.002"), 0)


@pytest.mark.parametrize("token", [f"gateway/{AUDIENCE}", "console/api-server"])
async def test_other_callers_are_refused_at_no_cost(system, token):
    system.token.write_text(token)
    with pytest.raises(NotAnswered, match="401"):
        await system.client.ask(build_incident(), "Why?", Asker("ann"), print)
    assert (await system.read_spent(), system.model.questions) == (0, [])


@pytest.mark.parametrize(
    ("caller", "asker", "question"),
    [
        ("console", None, DEFAULT_QUESTION),
        ("coordinator", Asker("ann"), DEFAULT_QUESTION),
        ("coordinator", None, "Fix it"),
    ],
)
async def test_a_question_never_gets_the_fix_tools(system, monkeypatch, caller, asker, question):
    system.token.write_text(f"{caller}/{AUDIENCE}")
    system.model.turns = (("propose_fix", {"reason": "I was asked."}), ANSWER)
    await system.client.ask(build_incident(), question, asker, print)
    assert system.model.questions[1].turns[0].results[0].startswith("Refused: call one of list_symptoms")
    monkeypatch.setattr(system.client, "_may_propose", True)
    with pytest.raises(NotAnswered, match="403"):
        await system.client.ask(build_incident(), question, asker, print)


async def test_the_coordinators_own_investigation_gets_the_fix_tools(system, monkeypatch):
    system.token.write_text(f"coordinator/{AUDIENCE}")
    monkeypatch.setattr(system.client, "_may_propose", True)
    await system.client.ask(build_incident(), DEFAULT_QUESTION, None, print)
    assert "propose_fix" in [tool.name for tool in system.model.questions[0].tools]
    assert await system.read_spent() == Decimal("0.002")


async def test_an_unknown_cause_is_investigated_once(system):
    investigations = Investigations(system.cluster, CLOCK, system.client)
    for _ in range(2):
        assert await investigations.reconcile("shop", "web-crash") is None
    status = (await system.cluster.get(kinds.INCIDENT, "shop", "web-crash"))["status"]
    assert status.pop("investigation")["cause"]["object"] == "Pod/shop/web"
    assert (status, len(system.model.questions)) == (build_incident().to_json()["status"], 2)


async def test_an_automatic_answer_can_be_replayed_and_saved_as_a_rule(system):
    await Investigations(system.cluster, CLOCK, system.client).reconcile("shop", "web-crash")
    async with connect(Identity(system.cluster)) as console:
        response = await console.get(f"{PATH}/investigation")
    transcript = Transcript.model_validate(response.json()["transcript"])
    assert (replay(transcript), bool(transcript.investigation.cause)) == (transcript, True)
    assert "checksum mismatch" in transcript.draft_rule
    assert "evil" not in response.text
    assert "phase Escalated" in system.model.questions[0].evidence


def test_only_uncertain_incidents_that_were_handed_over_are_investigated():
    known = incident().status.hypotheses[0].cause
    assert needs_investigation(build_incident(cause=known, confidence=55))
    assert not needs_investigation(build_incident(cause=known, confidence=90))
    assert not needs_investigation(build_incident(Phase.PLANNING))


async def test_slack_answers_mapped_users_in_the_incidents_thread_only(system, tmp_path, monkeypatch):
    slack, posts = SocketMode(), asyncio.Queue()
    questions = Questions(system.cluster, system.client, lambda: {("slack", "T1/U1"): "ann"})

    async def receive_post(request):
        posts.put_nowait(await request.json())
        return web.json_response({"ok": True})

    async def mention(user, thread):
        event = {"type": "app_mention", "user": user, "channel": CHANNEL, "thread_ts": thread, "text": "<@B1> why now?"}
        await slack.deliver("events_api", {"event_id": user + thread, "team_id": "T1", "event": event})

    monkeypatch.setattr(slack, "_take", receive_post)
    async with slack.serving(), asyncio.timeout(60):
        task = asyncio.create_task(SlackButtons(slack.options(tmp_path), questions.answer).listen(None))
        await mention("U1", "1.2")
        await mention("U1", "1.2")
        _, answer = await posts.get(), await posts.get()
        for user, thread, reply in (("U2", "1.2", "notifications.people"), ("U1", "9.9", "thread of an Incident")):
            await mention(user, thread)
            assert reply in (await slack.told.get())[1]
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)
    assert (answer["thread_ts"], posts.empty()) == ("1.2", True)
    assert CAUSE["sentence"] in answer["blocks"][0]["text"]["text"]
    assert '"why now?"' in system.model.questions[0].evidence


class CloudUser(Identity):
    """A console user whom the API server identifies with a cloud provider's attributes."""

    user = {"username": "ann", "uid": "42", "groups": ["ops"], "extra": {"oid": ["7f"], "iam.gke.io/a_b": ["x", "y"]}}

    async def authenticate(self, connection):
        return await Reviewer(CLOCK).identify("key", self)

    async def create(self, kind, namespace, body):
        assert kind == kinds.SELF_SUBJECT_REVIEW
        return {"status": {"userInfo": self.user}}

    async def get(self, *arguments):
        return await self.cluster.get(*arguments)


async def test_every_access_review_has_the_askers_whole_identity(system, monkeypatch):
    subjects, create = [], system.cluster.create

    async def record_subject(kind, namespace, body, **options):
        if kind == kinds.SUBJECT_ACCESS_REVIEW:
            subjects.append({key: value for key, value in body["spec"].items() if key != "resourceAttributes"})
        return await create(kind, namespace, body, **options)

    monkeypatch.setattr(system.cluster, "create", record_subject)
    async with connect(CloudUser(system.cluster), investigator=system.client) as console:
        await console.post(f"{PATH}/ask", json={"question": "Why?"})
    expected = {"user": "ann", "uid": "42", "groups": ["ops", "system:authenticated"], "extra": CloudUser.user["extra"]}
    assert subjects
    assert subjects == [expected] * len(subjects)


async def test_doctor_reviews_a_token_with_its_whole_identity():
    reviews = []

    async def create(kind, namespace, body):
        reviews.append(body["spec"])
        return {"status": {"authenticated": True, "user": CloudUser.user, "allowed": True}}

    await _review_token(SimpleNamespace(create=create), "token")
    assert all(reviews[-1][key] == CloudUser.user[key] for key in ("uid", "groups", "extra"))
