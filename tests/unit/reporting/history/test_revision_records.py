"""Revision records of both journals and their inferred fallback, on simulated controllers without the operator."""

import copy
import random
from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._core.ports.revision_records import Observed
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube.revisions_order import identify_template
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.guards.guard import GuardInput
from incident_commander._fixes.guards.release_grace import check_release_grace
from incident_commander._fixes.journal import revision_recorder
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.journal.revision_log import MAX_TEMPLATES, RevisionLog, find_common_records, parse_log
from incident_commander._fixes.journal.watched import WRITERS, store_names
from incident_commander._fixes.planning.approval.revisions import (
    explain_recorded_migration,
    explain_unfit_revision,
    explain_unproven_revision,
)
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, IncidentStatus
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR, OPERATOR_NAMESPACE
from incident_commander.api.plan import ActionName, Plan
from incident_commander.api.policy import Mode
from incident_commander.api.statement import Hypothesis
from incident_rehearsal._simulator.behaviour import Behaviour, Exit, Image
from incident_rehearsal._simulator.dataplane.traffic import Traffic
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.journals import start_journals
from incident_rehearsal._simulator.objects import kube_time
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.store import Store
from incident_rehearsal._simulator.system import build_policy
from incident_rehearsal._simulator.world import World
from tests.unit.core.consensus.answers import build_answer

EACH_KIND = pytest.mark.parametrize("kind", [kinds.DEPLOYMENT, kinds.STATEFUL_SET], ids=lambda kind: kind.kind)
NOW = datetime(2026, 1, 5, tzinfo=UTC)


class Releases:
    def __init__(self, kind=kinds.DEPLOYMENT, **spec):
        self.kind, self.world, self.crashing = kind, World(3, rules=()), {"bad"}
        self.journals = start_journals(self.world.api.store, self.world.clock, self.world.prometheus)
        self.healthy = Behaviour()
        self.world.add_namespace("shop")
        self.world.add_node("a")
        service = Service(self.world, "shop", "app", self._behave, ("1", "2", "3", "bad"), 1)
        self.world.registry.publish(Image(service.repository, frozenset(service.tags), self._behave))
        self.repository, body = service.repository, service.build_deployment()
        if kind == kinds.STATEFUL_SET:
            del body["spec"]["strategy"]
            body["spec"] |= {"serviceName": "app", "podManagementPolicy": "Parallel"}
        body["spec"] |= spec
        self.world.apply(kind, "shop", body)
        self.first = self.workload["spec"]["template"]
        self.wait(150)

    def _behave(self, context):
        return Behaviour(exit_after=1.0, exit=Exit(1)) if context.tag in self.crashing else self.healthy

    @property
    def workload(self):
        return self.world.api.get(self.kind, "shop", "app")

    def wait(self, seconds):
        self.world.clock.advance_to(self.world.clock.now() + timedelta(seconds=seconds))

    def release(self, tag, *, seconds=30, manager="helm", note="", **container):
        template = copy.deepcopy(self.first)
        template["spec"]["containers"][0] |= {"image": f"{self.repository}:{tag}", **container}
        template["metadata"] |= {"annotations": {"pipeline": note}} if note else {}
        self.world.api.change(
            self.kind, "shop", "app", lambda old: old | {"spec": old["spec"] | {"template": template}}, manager=manager
        )
        self.wait(seconds)
        return template

    async def read(self, *, recorded=True):
        cluster = self.world.cluster(service_account("executor"))
        memory = Memory(cluster, self.world.clock.now, OPERATOR_NAMESPACE) if recorded else None
        return await read_situation(cluster, build_target_ref(self.workload), memory)

    async def explain_rollback(self, *, recorded=True, action=ActionName.ROLLBACK_ROLLOUT):
        situation, now = await self.read(recorded=recorded), self.world.clock.now()
        step = CATALOGUE[action].plan(situation, {}, bounds=Bounds(), issued_at=now, step_name="restore")
        write = Write(Plan.model_construct(steps=[step]), step, situation, now)
        return explain_unfit_revision(write) or explain_recorded_migration(write)

    def read_stored(self):
        return self.world.api.store.get(kinds.CONFIG_MAP, OPERATOR_NAMESPACE, store_names(WRITERS[0])[0])["data"]


@EACH_KIND
@pytest.mark.parametrize("note", ["", "run 8"], ids=["same-template", "old-image"])
async def test_a_return_to_an_older_release_withdraws_the_newer_one_until_it_is_retried(kind, note):
    app = Releases(kind)
    app.release("2")
    assert await app.explain_rollback() is None
    app.release("1", note=note)
    for recorded in (True, False):
        assert "withdrawn by a user" in await app.explain_rollback(recorded=recorded)
    for tag in ("2", "3"):
        app.release(tag, note=note)
        assert [await app.explain_rollback(recorded=recorded) for recorded in (True, False)] == [None, None]


async def test_a_reverted_variable_is_not_restored_either():
    app = Releases()
    for run, value in enumerate(("off", "on", "off")):
        app.release("1", env=[{"name": "CACHE", "value": value}], note=f"run {run}")
    assert "withdrawn" in await app.explain_rollback(action=ActionName.SET_ENV)


async def test_the_operators_rollback_is_not_attributed_to_a_user():
    app = Releases()
    app.release("2")
    app.release("1", manager=FIELD_MANAGER_EXECUTOR)
    for recorded in (True, False):
        assert "rolled back earlier" in await app.explain_rollback(recorded=recorded)


async def test_a_rollback_to_a_pruned_revision_is_recorded_after_downtime():
    app = Releases(revisionHistoryLimit=1)
    passed = [app.release("2"), app.release("3")]
    for journal in app.journals.values():
        journal.away = True
    app.release("1")
    for journal in app.journals.values():
        journal.away = False
        journal.restart_recorder()
    app.wait(10)
    assert all(map((await app.read()).revision_history.was_withdrawn, passed))
    assert await app.explain_rollback(recorded=False) is None


@EACH_KIND
async def test_records_outlive_the_pods_and_a_restart(kind):
    app = Releases(kind)
    app.release("2", seconds=170)
    app.release("bad")
    app.release("3")
    for pod in list(app.world.api.store.scan(kinds.POD, "shop")):
        app.world.api.delete(kinds.POD, "shop", pod["metadata"]["name"])
    for journal in app.journals.values():
        journal.restart_recorder()
    app.wait(60)
    for recorded, expected in ((True, [False, True, True]), (False, [None] * 3)):
        history = (await app.read(recorded=recorded)).revision_history
        assert list(map(history.has_served, history.revisions[1:])) == expected
    assert "failed when it last ran" in await app.explain_rollback()


async def test_a_revision_that_recovers_is_no_longer_failed():
    app = Releases()
    digest = identify_template(app.release("bad")).digest
    situation = await app.read()
    assert situation.revision_records[digest] == Observed.FAILED
    app.crashing.clear()
    app.wait(200)
    assert (await app.read()).revision_records[digest] == Observed.SERVED


@pytest.mark.parametrize(
    ("ready", "updated", "expected"), [(3, 3, Observed.SERVED), (3, 1, Observed.NOTHING), (2, 1, Observed.FAILED)]
)
def test_a_daemon_set_is_assessed_from_its_own_status_fields(ready, updated, expected):
    app = Releases(kinds.STATEFUL_SET)
    template, store = app.release("bad"), Store()
    start_journals(store, app.world.clock)
    # Simulated DaemonSets have no revisions, so a StatefulSet lends its pods and ControllerRevisions.
    owner = kinds.DAEMON_SET.body(name="app", uid="daemon", controller=True)
    for kind in (kinds.POD, kinds.CONTROLLER_REVISION):
        for obj in copy.deepcopy(list(app.world.api.store.scan(kind, "shop"))):
            obj["metadata"] |= {"namespace": "nodes", "ownerReferences": [owner]}
            store.put(kind, obj)
    status = {"desiredNumberScheduled": 3, "currentNumberScheduled": 3, "observedGeneration": 2}
    status |= {"numberReady": ready, "updatedNumberScheduled": updated}
    metadata = {"name": "app", "namespace": "nodes", "uid": "daemon", "generation": 2}
    store.put(kinds.DAEMON_SET, kinds.DAEMON_SET.body(metadata=metadata, spec={"template": template}, status=status))
    app.wait(130)
    stored = store.get(kinds.CONFIG_MAP, OPERATOR_NAMESPACE, store_names(WRITERS[0])[0])
    assert list(parse_log(stored["data"]["daemon"]).templates.values()) == [expected]


async def plan_rollback(app, cause, *, recorded=True, others=(), **facts):
    """Return the approval reason of a rollback, and whether the grace period allows it."""
    situation, now = await app.read(recorded=recorded), app.world.clock.now()
    step = CATALOGUE[ActionName.ROLLBACK_ROLLOUT].plan(situation, {}, bounds=Bounds(), issued_at=now, step_name="back")
    plan = Plan.model_construct(steps=[step], issued_at=now, cause=cause, **build_answer())
    hypothesis = Hypothesis.model_construct(cause=cause, facts=facts)
    incident = Incident.model_construct(status=IncidentStatus.model_construct(hypotheses=[hypothesis, *others]))
    inputs = GuardInput(now, incident, plan, step, situation.target, build_policy(Mode.AUTO), related=situation.related)
    return explain_unproven_revision(plan, hypothesis, {str(step.target): situation}), check_release_grace(
        inputs
    ).allowed


async def test_harm_is_a_failure_without_a_grace_period():
    app = Releases()
    app.release("2")
    assert "no pod" in (await plan_rollback(app, Cause.CRASH_AFTER_ROLLOUT))[0]
    assert await plan_rollback(app, Cause.CRASH_AFTER_ROLLOUT, measuredHarm="true") == (None, True)
    assert await plan_rollback(app, Cause.APPLICATION_ERROR) == (None, True)
    app.release("bad")
    assert await plan_rollback(app, Cause.CRASH_AFTER_ROLLOUT) == (None, False)
    earlier_harm = Hypothesis.model_construct(cause=Cause.HARMFUL_CHANGE, facts={"measuredHarm": "true"})
    assert await plan_rollback(app, Cause.CRASH_AFTER_ROLLOUT, others=[earlier_harm]) == (None, False)
    assert await plan_rollback(app, Cause.CRASH_AFTER_ROLLOUT, measuredHarm="true") == (None, True)


async def test_the_restored_revision_must_be_known_to_have_served():
    app = Releases()
    app.release("2", seconds=150)
    app.release("3")
    assert await plan_rollback(app, Cause.APPLICATION_ERROR) == (None, True)
    assert "no evidence" in (await plan_rollback(app, Cause.APPLICATION_ERROR, recorded=False))[0]
    assert await plan_rollback(app, Cause.APPLICATION_ERROR, recorded=False, servedRevision="2") == (None, True)
    assert await plan_rollback(app, Cause.HARMFUL_CHANGE, recorded=False, measuredHarm="true") == (None, True)


async def test_a_pending_pod_is_not_a_failure():
    app = Releases()
    app.world.edit(kinds.NODE, None, "a", spec={"unschedulable": True})
    template = app.release("2", seconds=150)
    assert (await app.read()).revision_records[identify_template(template).digest] == Observed.NOTHING


@pytest.mark.parametrize("is_current", [True, False])
async def test_a_migration_is_recorded_for_the_revision_that_was_diagnosed(is_current):
    app = Releases()
    app.release("2")
    metadata = {"name": "i", "namespace": "shop", "creationTimestamp": kube_time(app.world.clock.now())}
    if not is_current:
        app.wait(5)
        app.release("3")
    hypothesis = {"object": build_target_ref(app.workload).to_json(), "facts": {"migrated": "applied 0042"}}
    status = {"phase": "Escalated", "rejectedPlans": [{"reason": "DataMigrated"}], "hypotheses": [hypothesis]}
    app.world.api.store.put(kinds.INCIDENT, kinds.INCIDENT.body(metadata=metadata, status=status))
    app.wait(10)
    assert ("migrated data" in (await app.explain_rollback() or "")) is is_current


def test_storage_retains_the_latest_releases_of_existing_workloads(monkeypatch):
    monkeypatch.setattr(revision_recorder, "MAX_STORED_BYTES", 200)
    app = Releases()
    Service(app.world, "shop", "other", lambda _: Behaviour(), ("1",), 1).deploy()
    app.wait(150)
    app.release("2")
    assert app.read_stored().keys() == {"jobs", app.workload["metadata"]["uid"]}
    app.world.api.delete(app.kind, "shop", "app")
    app.wait(10)
    assert app.read_stored().keys() == {"jobs"}


def identify(version):
    return identify_template({"spec": {"containers": [{"name": "app", "image": f"app:{version}"}]}})


def test_one_journal_can_neither_add_an_observation_nor_clear_a_failure():
    template = identify(1)
    logs = {flags: RevisionLog(template, NOW, {template: flags}).serialise() for flags in map(Observed, range(32))}
    for honest, forged in ((honest, forged) for honest in logs for forged in logs):
        common = find_common_records(logs[honest], logs[forged])[template.digest]
        assert common in honest
        assert common == honest or forged != honest
        assert Observed.FAILED not in honest or Observed.FAILED in common or Observed.SERVED not in common


@pytest.mark.parametrize("text", ["", "{}", "[" * 5000, '["2026-01-05T00:00:00Z",3,[]]'], ids=len)
def test_a_corrupt_record_is_ignored(text):
    assert find_common_records(text, RevisionLog(identify(1), NOW).serialise()) == {}


@pytest.mark.parametrize("seed", range(20))
def test_a_version_is_withdrawn_exactly_if_an_older_one_followed_its_last_use(seed):
    rng, versions, log = random.Random(seed), [0], RevisionLog(identify(0), NOW)
    for _ in range(MAX_TEMPLATES - 1):
        versions.append(rng.choice([max(versions) + 1, rng.choice(versions)]))
        log.switch(identify(versions[-1]), NOW, by_user=True)
        log = parse_log(log.serialise())
    for version, last_use in {version: index for index, version in enumerate(versions)}.items():
        assert (Observed.WITHDRAWN in log.templates[identify(version)]) == (min(versions[last_use:]) < version)


def test_many_bad_releases_do_not_evict_the_one_that_served():
    good = identify(0)
    log = RevisionLog(good, NOW, {good: Observed.SERVED})
    for version in range(1, 3 * MAX_TEMPLATES):
        log.switch(identify(version), NOW, by_user=True)
        log.switch(good, NOW, by_user=False)
    assert (len(log.templates), log.templates[good]) == (MAX_TEMPLATES, Observed.SERVED)


@pytest.mark.parametrize(
    ("rate", "error_ratio", "has_served"), [(5, 0.0, True), (5, 0.2, None), (0.5, 0.0, None)], ids=str
)
async def test_a_revision_that_ran_briefly_has_served_if_enough_of_its_requests_succeeded(
    rate, error_ratio, has_served
):
    app = Releases()
    app.healthy = Behaviour(error_ratio=error_ratio)
    Traffic(app.world)
    ports = [{"port": 80, "targetPort": "http"}]
    app.world.apply(
        kinds.SERVICE, "shop", {"metadata": {"name": "app"}, "spec": {"selector": {"app": "app"}, "ports": ports}}
    )
    Service(app.world, "shop", "users", lambda _: Behaviour(requests_per_second={"app": rate}), ("1",), 1).deploy()
    app.release("2", seconds=110)
    app.release("3", seconds=60)
    history = (await app.read()).revision_history
    assert history.has_served(history.revisions[1]) is has_served
