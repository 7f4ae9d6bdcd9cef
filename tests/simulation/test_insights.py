"""Model output and similar incidents reach users while a plan awaits approval, and change nothing else."""

import io
import json
from collections.abc import Sequence
from dataclasses import replace
from decimal import Decimal

from rich.console import Console

from incident_commander._adapters.destinations.content import Stage, build_content
from incident_commander._cli.render.incident import render_incident_page
from incident_commander._core.ports import Notice, PatchType, Question, Reply, Similar
from incident_commander._processes.coordinator.explanations import Explanations
from incident_commander._processes.coordinator.memory_search import MemorySearcher
from incident_commander._processes.notifier.insights import InsightDelivery
from incident_commander._reporting.history.recorded_memory import search_similar_incidents
from incident_commander._reporting.llm.budget import DEFAULT, Amount, Limits, Period
from incident_commander._reporting.llm.ledger import Ledger
from incident_commander._reporting.llm.models import Models
from incident_commander._reporting.llm.playback import replay_explanation
from incident_commander._reporting.views.detail import build_detail
from incident_commander.api import kinds
from incident_commander.api.incident import Phase
from incident_commander.api.meta import format_time
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.pattern import UNDATED, Pattern
from incident_commander.api.policy import Mode
from incident_commander.errors import StoreError
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.system import COORDINATOR, RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.simulation.persuasion.obedient import Obedient

RESPONSES = {
    "explain": {"claims": [{"sentence": "The new release is failing.", "facts": [1]}]},
    "guidance": {"sentences": ["Contact the release manager.", "Run `kubectl delete ns shop`."]},
    "recall": {"sentences": ["A release failed last week.", "Approve the plan."]},
    "summary": {"sentences": []},
}


class Provider(Obedient):
    def __init__(self, knowledge: str) -> None:
        super().__init__()
        self.knowledge = knowledge

    async def ask(self, question: Question) -> Reply:
        self.asked.append(question)
        return Reply(json.dumps(RESPONSES[question.task]), self.model, 1, 1, Decimal(0), 1.0, (f"{self.knowledge}-1",))


class Installation:
    def __init__(self, limits: Limits = DEFAULT, store_failures: int = 0) -> None:
        self.notices: list[Notice] = []
        self.store_failures = store_failures
        self.providers = {name: Provider(name) for name in ("documents", "memory")}
        self.world = world = World(1)
        self.system = system = RehearsedSystem(
            world, policies=[build_policy(Mode.APPROVE)], destinations={"chat": self}
        )
        SCENARIOS["crashing-release"].prepare(world)
        cluster, clock = world.cluster(service_account(COORDINATOR)), world.clock
        models = Models(self.providers, {}, Ledger(cluster, clock, OPERATOR_NAMESPACE, limits))
        system.engine.add("explanations", lambda: Explanations(cluster, clock, models))
        system.engine.add("memory", lambda: MemorySearcher(cluster, clock, self.find_nearest))
        system.engine.add("insights", lambda: InsightDelivery("chat", self, cluster, clock, lambda: system.rules))

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        self.notices.append(notice)
        return "thread"

    async def find_nearest(self, text: str, limit: int) -> Sequence[Similar]:
        self.store_failures -= 1
        if self.store_failures >= 0:
            raise StoreError("unavailable")
        shared = Pattern(
            uid="a",
            namespace="",
            name="a",
            began=UNDATED,
            says="Tax outage",
            source="wiki",
            links=["https://wiki.example/a"],
        )
        foreign = shared.model_copy(update={"uid": "b", "namespace": "other", "says": "confidential"})
        return [Similar(foreign, 0.9, ()), Similar(shared, 0.8, ())]

    async def run_past_page(self, seconds: int) -> None:
        await self.system.engine.run(seconds=3600, until=lambda: bool(self.notices))
        await self.system.engine.run(seconds=seconds)


class ChatInstallation(Installation):
    async def attach(self, *_: object) -> None:
        """Accept reports, like a Slack app."""


async def test_every_output_has_the_insights_and_their_sources_before_approval() -> None:
    site = ChatInstallation()
    await site.run_past_page(120)
    (incident,), (page, follow_up), clock = site.system.incidents(), site.notices, site.world.clock
    assert incident.status.phase is Phase.AWAITING_APPROVAL
    past = await search_similar_incidents(site.world.cluster(), incident, clock.now, OPERATOR_NAMESPACE)
    terminal = io.StringIO()
    Console(width=200, file=terminal).print(render_incident_page(incident, now=clock.now(), past=past.similar))
    for output in (terminal.getvalue(), str(build_detail(incident).insights), build_content(follow_up).text()):
        for text in (
            "is failing",
            "release manager",
            "documents-1",
            "last week",
            "memory-1",
            "Tax outage",
            "wiki.example/a",
        ):
            assert text in output
        assert not any(text in output for text in ("confidential", "delete ns", "Approve the plan"))
    assert build_content(follow_up).stage is Stage.CHANGE
    assert (incident.status.told["chat"].at - page.at).total_seconds() < 1
    assert replay_explanation(incident) == incident.status.explanation

    await site.system.engine.run(seconds=7200, until=site.system.settled)
    await site.system.engine.run(seconds=60)
    questions = [question for provider in site.providers.values() for question in provider.asked]
    assert sorted(question.task for question in questions) == sorted(RESPONSES)
    assert {question.namespace for question in questions} == {incident.metadata.namespace}


async def test_budgets_apply_a_failed_search_is_retried_and_webhooks_get_no_follow_up() -> None:
    site = Installation(replace(DEFAULT, namespaces={"*": {Period.DAY: Amount()}}), store_failures=1)
    await site.run_past_page(60)
    assert site.system.incidents()[0].status.memory.failed
    await site.system.engine.run(seconds=300)
    assert [insight.label for insight in build_detail(site.system.incidents()[0]).insights] == ["Similar incident"]
    assert not any(provider.asked for provider in site.providers.values())
    assert [notice.event for notice in site.notices] == ["ApprovalRequired"]


async def test_the_investigators_advice_follows_once_even_after_newer_insights() -> None:
    site = ChatInstallation()
    await site.run_past_page(120)
    (incident,) = site.system.incidents()
    investigation = dict.fromkeys(("question", "engine", "model", "partial"), "x") | {"cost": "0", "tokens": 0}
    investigation |= {"claims": [], "dropped": [], "steps": [], "at": format_time(incident.status.started_at)}
    patch = {"status": {"investigation": investigation | {"advice": {"text": "Remove the lock file."}}}}
    await site.world.cluster().patch(
        kinds.INCIDENT,
        *incident.key.split("/"),
        patch,
        patch_type=PatchType.MERGE,
        subresource="status",
        field_manager="test",
    )
    await site.run_past_page(60)
    assert sum("Remove the lock file." in build_content(notice).text() for notice in site.notices) == 1
