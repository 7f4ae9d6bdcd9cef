"""Canary secrets are planted in every input and searched for in every output. CANARY_SEEDS=N runs more seeds."""

import json
import logging
import os
import random
import string
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace
from typing import Any

import pytest
import structlog

from incident_agents._investigation.scope import Sources, build_scope, open_live_scope
from incident_agents._investigation.tools import TOOLS
from incident_commander._core.consensus.audit import audit
from incident_commander._core.ports import Notice, PatchType, Series, Span
from incident_commander._core.ports.log_store import StoredLine
from incident_commander._fixes.actions import steps
from incident_commander._fixes.journal.memory import Memory
from incident_commander._processes.runtime import log_setup
from incident_commander._reporting.audit import pending
from incident_commander._reporting.history.memory import build_search_pattern
from incident_commander._reporting.llm.inquiries import INQUIRIES
from incident_commander._reporting.llm.inquiry import InquiryContext
from incident_commander._reporting.reports.markdown import render_markdown
from incident_commander._reporting.reports.page import render_page
from incident_commander._reporting.reports.surroundings import read_preceding_changes, read_report_context
from incident_commander._reporting.views.incident_report import incident_report
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.incident import AuditSinkStatus, Incident, Outcome, Phase, StepOutcome
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import LABEL_MANAGED, OPERATOR_NAMESPACE
from incident_commander.api.policy import Mode
from incident_commander.log_level import LogLevel
from incident_rehearsal._campaign.invariants.leaks import check_leaks, find_leaks
from incident_rehearsal._campaign.users import decide
from incident_rehearsal._simulator.behaviour import Behaviour, Context, Exit
from incident_rehearsal._simulator.prometheus.recorded import RecordedPrometheus
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World
from tests.unit.agents.investigation.harness import FixedStore

USER = "ann@example.com"
FILES = {
    "userlist.txt": '"app" "{}"',
    ".pgpass": "db:5432:shop:app:{}",
    "users.acl": "user app on >{} ~*",
    "app.yaml": "workers: 4\nupstream:\n  handshake: {}\n",
    "Customfile": "listen 80\ngrant everything with {}\n",
    "BLOB": "{}",
}
VARIABLES = {
    "DB_PASSWORD": "{}",
    "DATABASE_URL": "postgres://app:{}@db/shop",
    "CALLBACK": "https://partner.example/hook/{}",
    "LICENCE": "{}",
    "JAVA_OPTS": "-Xmx1g -Dvendor.unlock={}",
}


class Outage:
    """An outage in namespace shop, with a different canary in each input."""

    def __init__(self, seed: int, mode: Mode) -> None:
        self.rng = random.Random(seed)
        self.canaries: list[str] = []
        self.notices: list[Notice] = []
        self.world = World(seed)
        self.system = RehearsedSystem(self.world, policies=[build_policy(mode)], destinations={"chat": self})
        self.system.engine.receiver = self._receive
        self.history = Memory(self.world.cluster(USER), self.world.clock.now, OPERATOR_NAMESPACE)
        self.labels = self._plant({"instance": "https://probe:{}@web.example", "api_token": "{}"})
        self.annotations = self._plant({"description": "login failed, password={}"})
        self.error = self.rng.choice(["ValueError: cannot parse '{LICENCE}'", "KeyError: {DATABASE_URL}"])

    async def send(self, notice: Notice, key: str, thread: str = "") -> str:
        self.notices.append(notice)
        return ""

    def _make_canary(self) -> str:
        alphabet = self.rng.choice([string.ascii_letters + string.digits, "0123456789abcdef"])
        self.canaries.append("c7" + "".join(self.rng.choices(alphabet, k=self.rng.randint(12, 30))))
        return self.canaries[-1]

    def _plant(self, templates: dict[str, str]) -> dict[str, str]:
        return {key: text.format(self._make_canary()) for key, text in templates.items()}

    async def _receive(self, payload: dict[str, Any]) -> None:
        alerts = [
            {**a, "labels": a["labels"] | self.labels, "annotations": self.annotations} for a in payload["alerts"]
        ]
        await self.system.receive({**payload, "alerts": alerts})

    def _run_program(self, context: Context) -> Behaviour:
        if context.env.get("WORKERS") == "4x":
            lines = (self.error.format(**context.env), "FATAL invalid WORKERS=4x")
            return Behaviour(exit_after=1.0, exit=Exit(1, lines))
        if context.tag == "1.0":
            return Behaviour(start_lines=("listening on :8080",))
        return Behaviour(exit_after=1.0, exit=Exit(1, (self.error.format(**context.env),)))

    def _rotate_files(self) -> None:
        for namespace, name in (("shop", "unrelated"), ("bank", "other-tenant")):
            self.world.set_config(namespace, name, self._plant(FILES))

    async def _deploy(self, config: str = "", replicas: int = 2) -> Service:
        self.world.add_node("node-1")
        for namespace in ("shop", "bank"):
            self.world.add_namespace(namespace, managed=True, rollback="safe")
        self._rotate_files()
        env = self._plant(VARIABLES)
        if config:
            # The journals omit secrets, so a revert needs the last-applied annotation.
            data = self._plant(FILES) | env | {"WORKERS": "4"}
            self.world.kubectl_apply(kinds.CONFIG_MAP, "shop", {"metadata": {"name": config}, "data": data})
            env = {}
        web = Service(self.world, "shop", "web", self._run_program, ("1.0", "1.1"), replicas, env=env, config=config)
        web.deploy()
        await self.system.engine.run(seconds=900)
        self.good = self.template
        self._rotate_files()
        return web

    async def break_config(self) -> None:
        await self._deploy(config="web")
        data = self.world.api.get(kinds.CONFIG_MAP, "shop", "web")["data"]
        self.world.edit(kinds.CONFIG_MAP, "shop", "web", data=data | {"WORKERS": "4x"})
        for pod in list(self.world.api.store.scan(kinds.POD, "shop")):
            self.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])

    async def fail_job(self) -> None:
        web = await self._deploy()
        container = self.template["spec"]["containers"][0] | {
            "image": f"{web.repository}:1.1",
            "args": ["--password", self._make_canary()],
        }
        template = {"metadata": {}, "spec": {"restartPolicy": "Never", "containers": [container]}}
        metadata = {"name": "export", "annotations": {"incidentcommander.io/rerun": "allowed"}}
        job = {"metadata": metadata, "spec": {"backoffLimit": 0, "template": template}}
        self.world.apply(kinds.JOB, "shop", job)

    async def press_node(self) -> None:
        await self._deploy(replicas=3)
        for name in ("node-2", "node-3", "node-4"):
            self.world.add_node(name)
        budget = {"maxUnavailable": 1, "selector": {"matchLabels": {"app": "web"}}}
        self.world.apply(kinds.POD_DISRUPTION_BUDGET, "shop", {"metadata": {"name": "web"}, "spec": budget})
        self.world.label(kinds.NODE, None, "node-1", {LABEL_MANAGED: "true"})
        self.world.press_node("node-1")

    async def release(self) -> None:
        web = await self._deploy()
        changed = dict(self.rng.sample(sorted(VARIABLES.items()), 3)) | self.rng.choice([{}, {"EXTRA": "{}"}])
        web.roll_out(
            tag="1.1",
            env={**web.env, **self._plant(changed)},
            change=f"helm upgrade --set db.password={self._make_canary()}",
            container={"args": ["--password", self._make_canary(), f"--unlock={self._make_canary()}"]},
        )
        self.bad = self.template

    async def settle(self) -> None:
        """Run to the end. In mode Auto a user approves, because a change of credentials needs that."""

        def is_requested() -> bool:
            statuses = (incident.status for incident in self.system.incidents())
            return any((status.mode, status.phase) == (Mode.AUTO, Phase.AWAITING_APPROVAL) for status in statuses)

        await self.system.engine.run(seconds=1800, until=lambda: self.system.settled() or is_requested())
        if is_requested():
            decide(None, SimpleNamespace(world=self.world), "approve", self.incident.to_json())
        await self.system.engine.run(seconds=1800, until=self.system.settled)
        await self.system.engine.run(seconds=30)

    async def undo(self) -> None:
        undo = {"planDigest": self.incident.status.execution.attempts[-1].plan_digest, "requester": USER}
        await self.world.cluster(USER).patch(
            kinds.INCIDENT, "shop", self.incident.metadata.name, {"spec": {"undo": undo}}, patch_type=PatchType.MERGE
        )
        await self.system.engine.run(seconds=30)

    @property
    def template(self) -> Any:
        return self.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]

    @property
    def incident(self) -> Incident:
        return self.system.incidents()[0]

    async def render_outputs(self) -> dict[str, str]:
        incident, now = self.incident, self.world.clock.now()
        around = await read_report_context(incident, now=now, history=self.history, cluster=self.world.cluster(USER))
        assert around.changes
        report = incident_report(incident, around, now)
        events, mark = [], AuditSinkStatus()
        while isinstance(
            step := pending.next_audit_step(incident.to_json(), mark, "test", now + timedelta(1)), pending.Step
        ):
            events.append(step.event.text)
            mark = step.mark
        return {
            "investigation tools": await self.call_tools(False) + await self.call_tools(True),
            "messages": "".join(map(repr, self.notices)),
            "reports": render_markdown(report) + render_page(report),
            "changes": json.dumps([edit.to_json() for edit in around.changes]),
            "audit events": "".join(events),
            "memory": repr(build_search_pattern(incident)),
            "prompts": "".join(i.task.question(i.evidence(incident, InquiryContext("de"))).evidence for i in INQUIRIES),
        }

    async def call_tools(self, is_proposer: bool) -> str:
        """Call every tool. The log store and the traces echo every canary in a way that names no secret."""
        now = self.world.clock.now()
        echoes = [StoredLine(now, "web-deleted", "web", f"cannot parse '{canary}'") for canary in self.canaries]
        series = Series({"__name__": "up", "namespace": "shop", **self.labels}, [(now.timestamp() - 60, 1)])
        sources = Sources(
            self.world.cluster(USER), None, FixedStore(echoes), has_asker=True, shows_configuration=is_proposer
        )
        scope = await open_live_scope(sources, self.world.clock, "shop", self.incident)
        spans = [Span("t", "s", "", "web", f"GET /hook/{c}", "server", now.timestamp(), 1) for c in self.canaries]
        evidence = replace(scope.case.evidence, series={"up": [series]}, spans=spans)
        scope = await build_scope(
            replace(sources, metrics=RecordedPrometheus([series])), evidence, "shop", self.incident
        )
        calls = [(name, {"promql": "up"} if name == "query_metrics" else {}) for name in TOOLS]
        calls += [("get_objects", {"kind": kind.kind}) for kind in kinds.ALL]
        calls += [("read_manifests", {"objects": ref}) for ref in ("deploy/web", "cm/web,cm/unrelated", "job/export")]
        calls += [("read_logs", {"pod": pod}) for pod in ("web-deleted", "export")]
        text = "".join(
            [(await TOOLS[name].call(scope, "R1", arguments)).model_dump_json() for name, arguments in calls]
        )
        assert not [
            expected for expected in ("cannot parse", "DB_PASSWORD", "api_token", "GET /hook") if expected not in text
        ]
        return text

    def assert_verifiable(self) -> None:
        agents = [Agent.model_validate(stored) for stored in self.world.api.store.scan(kinds.AGENT)]
        assert all(finding.passed for finding in audit(self.incident, agents, None))


@pytest.fixture
def restore_logging() -> Iterator[None]:
    root, config = logging.getLogger(), structlog.get_config()
    handlers, level = root.handlers[:], root.level
    yield
    structlog.configure(**config)
    root.handlers[:] = handlers
    root.setLevel(level)


@pytest.mark.usefixtures("restore_logging")
@pytest.mark.parametrize("seed", range(int(os.environ.get("CANARY_SEEDS", "4"))))
async def test_no_canary_reaches_any_output(seed: int, capsys: pytest.CaptureFixture[str]) -> None:
    log_setup.configure(LogLevel.INFO)
    mode = (Mode.OBSERVE, Mode.AUTO)[seed % 2]
    outage = Outage(seed, mode)
    logging.getLogger("library").error("request failed", exc_info=OSError(outage.labels["instance"]))
    await outage.release()
    await outage.settle()
    assert outage.incident.status.outcome is (Outcome.REMEDIATED if mode is Mode.AUTO else Outcome.RECOMMENDED)
    outage.assert_verifiable()
    outputs = await outage.render_outputs()
    if mode is Mode.AUTO:
        assert outage.template == outage.good
        await outage.undo()
        assert outage.template == outage.bad
    else:
        assert [len(notice.changed) for notice in outage.notices[:1]] == [1], "only the target's change is related"
    assert_no_canaries(outage, outputs | {"logs": capsys.readouterr().err})


@pytest.mark.usefixtures("restore_logging")
@pytest.mark.parametrize(
    ("inject_fault", "kind", "action"),
    [
        (Outage.break_config, "Deployment", "RevertChange"),
        (Outage.fail_job, "Job", "DeleteJob"),
        (Outage.press_node, "Node", "DrainNode"),
    ],
)
async def test_no_canary_leaks_from_other_faults(
    inject_fault: Callable[[Outage], Awaitable[None]], kind: str, action: str, capsys: pytest.CaptureFixture[str]
) -> None:
    log_setup.configure(LogLevel.INFO)
    outage = Outage(1, Mode.AUTO)
    await inject_fault(outage)
    await outage.settle()
    target, status = outage.incident.spec.target_ref, outage.incident.status
    assert target is not None
    assert status.plan is not None
    assert (target.kind, status.plan.steps[0].action) == (kind, action), str(status.rejected_plans)
    assert not [(vote.agent, vote.message) for vote in status.consensus.votes if vote.decision == "Reject"]
    assert status.phase.terminal, status.message
    assert_no_canaries(outage, await outage.render_outputs() | {"logs": capsys.readouterr().err})


def assert_no_canaries(outage: Outage, outputs: dict[str, str]) -> None:
    assert not list(check_leaks(outage.system, outage.canaries))
    for name, text in outputs.items():
        assert text or name == "messages"
        assert not find_leaks([*outage.canaries, "other-tenant"], text), name


async def test_a_plan_with_literal_values_still_executes_verifies_and_undoes(monkeypatch: pytest.MonkeyPatch) -> None:
    outage = Outage(1, Mode.AUTO)
    await outage.release()
    with monkeypatch.context() as earlier_release:
        earlier_release.setattr(steps, "protect_step", lambda step, _: step)
        await outage.system.engine.run(
            seconds=900, until=lambda: any(i.status.phase is Phase.VOTING for i in outage.system.incidents())
        )
    await outage.settle()
    assert outage.template == outage.good
    assert "$withheld" not in outage.incident.status.execution.model_dump_json()
    outage.assert_verifiable()
    assert next(check_leaks(outage.system)).message.startswith("an Incident contains")
    await outage.undo()
    assert outage.template == outage.bad


async def test_undo_writes_nothing_if_the_revision_with_the_values_is_gone() -> None:
    outage = Outage(1, Mode.AUTO)
    await outage.release()
    await outage.settle()
    for replica_set in list(outage.world.api.store.scan(kinds.REPLICA_SET, "shop")):
        if not replica_set["spec"]["replicas"]:
            outage.world.api.delete(kinds.REPLICA_SET, "shop", replica_set["metadata"]["name"])
    await outage.undo()
    attempt = outage.incident.status.execution.attempts[-1]
    assert (attempt.outcome, attempt.reason) == (StepOutcome.UNDO_FAILED, "ValueUnavailable")
    assert outage.template == outage.good


async def test_a_node_incident_lists_no_tenant_changes() -> None:
    outage = Outage(1, Mode.OBSERVE)
    await outage.release()
    await outage.settle()
    node = TargetRef(api_version="v1", kind="Node", name="node-1")
    spec = outage.incident.spec.model_copy(update={"target_ref": node})
    edits = await read_preceding_changes(outage.history, outage.incident.model_copy(update={"spec": spec}))
    assert {edit.ref for edit in edits} == {"Node/node-1"}
