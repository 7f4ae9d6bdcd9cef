"""From watch events, through both journals, to the changes on a workload's path."""

import copy
import json
import random
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest

from incident_agents._diagnosis.engine import build_case
from incident_agents._diagnosis.symptoms.config_edits import find_config_edit
from incident_commander._core.ports.change_history import Unavailable
from incident_commander._facts.changes.edited import list_edits
from incident_commander._facts.changes.timeline import build_timeline
from incident_commander._facts.changes.workload_changes import list_all_changes, list_changes
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import FULL, Scope
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.redaction.markers import redact_content
from incident_commander._fixes.journal import store as stores
from incident_commander._fixes.journal.journal import Journal
from incident_commander._fixes.journal.memory import Memory
from incident_commander._fixes.journal.store import Store
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander.api import kinds
from incident_commander.api.meta import format_time
from incident_rehearsal._simulator.journals import ConfigMaps
from incident_rehearsal._simulator.store import Store as Etcd
from incident_rehearsal._simulator.world import World
from tests.unit.fixes.journal.test_journal import NOON
from tests.unit.fixes.journal.test_store import HERE, version

WEB = "Deployment/shop/web"


class Recorder:
    """Two journals, of which the second receives each event a second later."""

    def __init__(self, store_emails=False):
        self.store_emails = store_emails
        self.now, self.live, self.cluster, self.writes = NOON, {}, ConfigMaps(Etcd()), 0
        self.journals = [Journal(store_emails=store_emails) for _ in WRITERS]
        self.stores = [Store(self.cluster, HERE, writer) for writer in WRITERS]

    def put(self, kind, name, body, namespace="shop", after=5):
        self.now += timedelta(seconds=after)
        self.writes += 1
        namespace, time = namespace if kind.namespaced else None, format_time(self.now)
        new = {"name": name, "namespace": namespace or "", "uid": f"uid-{self.writes}", "creationTimestamp": time}
        metadata = self.live.get((kind, namespace, name), {"metadata": new})["metadata"] | body.get("metadata", {})
        metadata["managedFields"] = [{"manager": "kubectl-edit", "time": time}]
        obj = self.live[kind, namespace, name] = kind.body() | copy.deepcopy(body) | {"metadata": metadata}
        for lag, journal in enumerate(self.journals):
            journal.record_object(kind, obj, self.now + timedelta(seconds=lag))
        return obj

    def delete(self, kind, name, after=5):
        self.now += timedelta(seconds=after)
        obj = self.live.pop((kind, "shop" if kind.namespaced else None, name))
        for lag, journal in enumerate(self.journals):
            journal.record_deletion(kind, obj, self.now + timedelta(seconds=lag))

    async def flush(self):
        for journal, store in zip(self.journals, self.stores, strict=True):
            await store.append(journal.take(self.now), self.now)
        return Memory(self.cluster, lambda: self.now, HERE)

    async def restart(self, *indexes):
        await self.flush()
        for index in indexes:
            await self.stores[index].load(keep_emails=self.store_emails)
            journal = self.journals[index] = Journal(store_emails=self.store_emails)
            journal.resume(self.stores[index].known, self.stores[index].until)
            for (kind, _, _), obj in self.live.items():
                journal.record_object(kind, obj, self.now, listed=True)

    async def read(self, kind=kinds.CONFIG_MAP, name="web", namespace="shop"):
        return await (await self.flush()).versions(kind, namespace, name)

    async def list(self, kind, namespace=None, **_):
        return [obj for key, obj in self.live.items() if key[0] == kind and namespace in (None, key[1])]

    async def gather(self):
        scope, history = Scope(FULL.kinds, logs=False, metrics=False), await self.flush()
        clock = World(1).clock
        clock.now = lambda: self.now
        return await gather(
            None, cluster=self, metrics=None, clock=clock, namespace="shop", scope=scope, history=history
        )


def data(**values):
    return {"data": {key: str(value) for key, value in values.items()}}


def workload(app, tag=1, replicas=2, **env):
    container = {"name": app, "image": f"{app}:{tag}", "env": [{"name": k, "value": v} for k, v in env.items()]}
    spec = {"containers": [container], "serviceAccountName": app, "priorityClassName": app}
    spec["volumes"] = [{"name": "tls", "secret": {"secretName": "web-tls-secret"}}]
    return {"spec": {"replicas": replicas, "template": {"metadata": {"labels": {"app": app}}, "spec": spec}}}


async def test_forced_replacement_is_an_edit_and_keeps_the_whole_deleted_manifest():
    shop = Recorder()
    old = shop.put(kinds.DEPLOYMENT, "web", workload("web"))
    terminating = {"deletionTimestamp": format_time(NOON), "finalizers": ["foregroundDeletion"]}
    shop.put(kinds.DEPLOYMENT, "web", workload("web") | {"metadata": terminating})
    shop.delete(kinds.DEPLOYMENT, "web")
    shop.put(kinds.DEPLOYMENT, "web", workload("web", 2), after=0)
    edit, deletion, creation = list_edits(await shop.read(kinds.DEPLOYMENT))
    assert (edit.summary, edit.unavailable) == ("re-created by kubectl edit", None)
    assert list(map(str, edit.differences)) == ["containers[web].image: web:1 → web:2"]
    assert deletion.before.content == get_content(kinds.DEPLOYMENT, old)
    assert creation.change_type == "Created"
    assert len({edit.id, deletion.id, creation.id}) == 3
    assert edit.restrict_to("other").revert_command == f"kubectl incident revert {edit.id} -n shop"


@pytest.mark.parametrize(("kind", "expected"), [(kinds.NETWORK_POLICY, "Created"), (kinds.SERVICE, "Changed")])
async def test_restriction_that_returns_later_is_new(kind, expected):
    shop = Recorder()
    shop.put(kind, "web", {"spec": {"n": 1}})
    shop.delete(kind, "web")
    shop.put(kind, "web", {"spec": {"n": 2}}, after=600)
    since = shop.now - timedelta(minutes=1)
    (edit,) = list_edits(await (await shop.flush()).since("shop", since), since)
    assert (edit.change_type, edit.unavailable) == (expected, None)


@pytest.mark.parametrize("seed", range(25))
async def test_journals_confirm_exactly_what_happened_despite_lag_and_restarts(seed):
    rng, shop, states = random.Random(seed), Recorder(), []
    for _ in range(15):
        state = rng.choice([s for s in (None, "a", "b", "c") if s != (states[-1] if states else None)])
        states.append(state)
        if state is None:
            shop.delete(kinds.CONFIG_MAP, "web", after=rng.choice([0, 0, 9]))
        else:
            shop.put(kinds.CONFIG_MAP, "web", data(size=state), after=rng.choice([0, 0, 9]))
        await shop.restart(*rng.choice([(), (), (0,), (1,), (0, 1)]))
    versions = await shop.read()
    assert [v.content and v.content["data"]["size"] for v in reversed(versions)] == states
    assert {edit.unavailable for edit in list_edits(versions)} == {None}


@pytest.mark.parametrize("liar", [0, 1])
async def test_one_journal_cannot_turn_an_edit_into_a_creation(liar):
    shop, edited = Recorder(), version(size=2, at=1)
    await shop.stores[liar].append([replace(edited, created=True)], NOON)
    await shop.stores[1 - liar].append([version(), edited], NOON)
    (edit,) = list_edits(await shop.read(name="a"))
    assert (edit.version.created, edit.unavailable, edit.revert_command) == (False, Unavailable.UNCONFIRMED, "")


@pytest.mark.parametrize(("password", "changed"), [("hunter22", False), ("hunter23", True)])
async def test_redacted_value_blocks_nothing_and_its_change_is_known(password, changed):
    shop = Recorder()
    shop.put(kinds.DEPLOYMENT, "web", workload("web", DB_PASSWORD="hunter22"))
    live = shop.put(kinds.DEPLOYMENT, "web", workload("web", MODE="fast", DB_PASSWORD=password))
    versions = await shop.read(kinds.DEPLOYMENT)
    assert versions[0].changed_redactions == ("/spec/template/spec/containers/0/env/1/value",) * changed
    assert list_edits(versions)[0].unavailable is None
    assert versions[0].content == redact_content(kinds.DEPLOYMENT, live)
    assert "hunter" not in repr(versions)


async def test_rate_limit_is_reported_during_and_after_the_hour():
    shop = Recorder()
    for size in range(30):
        shop.put(kinds.CONFIG_MAP, "web", data(size=size))
    assert (await shop.read())[0].reached_rate_limit
    shop.now += timedelta(hours=1)
    assert [edit.unavailable for edit in list_edits(await shop.read())] == [Unavailable.RATE_LIMIT]


async def test_autoscaler_cannot_hide_a_release():
    shop = Recorder()
    for replicas in range(40):
        shop.put(kinds.DEPLOYMENT, "web", workload("web", 1, replicas))
    shop.put(kinds.DEPLOYMENT, "web", workload("web", 2, 39))
    release = list_edits(await shop.read(kinds.DEPLOYMENT))[0]
    assert ([d.key for d in release.differences], release.unavailable) == (["image"], None)


@pytest.mark.parametrize(("kind", "reason"), [(kinds.CONFIG_MAP, "Oversized"), (kinds.SECRET, "Secret")])
async def test_unstored_content_has_a_reason(kind, reason):
    shop = Recorder()
    shop.put(kind, "web", data(file="x" * 70_000))
    shop.delete(kind, "web")
    assert list_edits(await shop.read(kind))[0].unavailable == reason


async def test_change_that_neither_journal_watched_is_a_gap():
    shop = Recorder()
    shop.put(kinds.CONFIG_MAP, "web", data(size=1))["data"]["size"] = "2"
    await shop.restart(0, 1)
    assert list_edits(await shop.read())[0].unavailable is Unavailable.GAP


async def test_busy_namespace_evicts_only_its_own_versions(monkeypatch):
    monkeypatch.setattr(stores, "PART_BYTES", 16_000)
    monkeypatch.setattr(stores, "_MAX_CARRY_OVER_BYTES", 8000)
    rng, shop = random.Random(1), Recorder()
    for size in range(4):
        shop.put(kinds.CONFIG_MAP, "web", data(size=size))
    for number in range(240):
        shop.put(kinds.CONFIG_MAP, f"job-{number // 2}", data(state=rng.choices(range(999), k=300)), "ci")
        memory = await shop.flush()
    assert [v.content["data"]["size"] for v in await shop.read()] == list("3210")
    assert Unavailable.EVICTED in {edit.unavailable for edit in list_edits(await memory.since("ci", NOON))}
    assert shop.stores[0].stored_bytes <= 4 * 16_000


async def test_burst_of_large_objects_fits_into_the_config_maps():
    rng, shop = random.Random(1), Recorder()
    await shop.stores[0].append([version(f"v{n}", rng.randbytes(30_000).hex()) for n in range(25)], NOON)
    parts = await stores.read_parts(shop.cluster, HERE, WRITERS[0])
    assert max(sum(map(len, part.packs.values())) for part in parts) <= stores.PART_BYTES


async def test_journals_of_the_previous_release_open_whole_and_continue():
    shop = Recorder()
    for stored in json.loads(Path(__file__).with_name("released-journals.json").read_text()):
        await shop.cluster.create(kinds.CONFIG_MAP, HERE, stored)
    await shop.restart(0, 1)
    shop.put(kinds.CONFIG_MAP, "web", data(size=2), after=600)
    edits = list_edits(await (await shop.flush()).since("shop", NOON))
    assert [(edit.summary.split()[0], edit.unavailable, [d.after for d in edit.differences]) for edit in edits] == [
        ("re-created", None, ["2"]),
        ("created", None, []),
        ("created", Unavailable.OVERSIZED, []),
        ("re-created", None, ["web:3"]),
        ("deleted", None, []),
        ("changed", None, ["web:2"]),
        ("created", None, []),
    ]
    assert list_edits(await shop.read(kinds.DEPLOYMENT)) == edits[3:]


def install():
    shop = Recorder()
    shop.put(kinds.NAMESPACE, "shop", {})
    shop.put(kinds.DEPLOYMENT, "web", workload("web", API="http://api:80", PAY="http://pay.billing.svc:80"))
    shop.put(kinds.DEPLOYMENT, "api", workload("api"))
    subjects = [{"kind": "ServiceAccount", "name": "web", "namespace": "shop"}]
    for kind, name, body, namespace in [
        *((kinds.SERVICE, app, {"spec": {"selector": {"app": app}}}, "shop") for app in ("web", "api")),
        *((kind, "web", {}, "shop") for kind in (kinds.SERVICE_ACCOUNT, kinds.PRIORITY_CLASS, kinds.CLUSTER_ROLE)),
        (kinds.CLUSTER_ROLE_BINDING, "web", {"roleRef": {"name": "web"}, "subjects": subjects}, None),
        (kinds.ROLE_BINDING, "web", {"roleRef": {"kind": "Role", "name": "web"}, "subjects": subjects}, "shop"),
        (kinds.SERVICE, "pay", {}, "billing"),
        (kinds.CONFIG_MAP, "coredns", {}, "kube-system"),
    ]:
        shop.put(kind, name, body, namespace, after=1)
    shop.now += timedelta(minutes=20)
    return shop


async def test_no_command_deletes_a_namespace():
    (creation,) = list_edits(await install().read(kinds.NAMESPACE, "shop", None))
    assert creation.revert_command == ""


def webhook(resource="pods", **settings):
    return {"webhooks": [{"name": "private", "rules": [{"operations": ["*"], "resources": [resource]}], **settings}]}


@pytest.mark.parametrize(
    ("kind", "name"),
    [
        (kinds.SERVICE, "api"),
        (kinds.DEPLOYMENT, "api"),
        (kinds.SERVICE_ACCOUNT, "web"),
        (kinds.PRIORITY_CLASS, "web"),
        (kinds.ROLE_BINDING, "web"),
        (kinds.CLUSTER_ROLE_BINDING, "web"),
    ],
)
async def test_deleted_dependency_is_on_the_path(kind, name):
    shop = install()
    shop.delete(kind, name)
    (change,) = list_all_changes(await shop.gather())
    assert change.description == f"{kind.kind}/{name} was deleted"
    assert WEB in change.workloads | change.callers
    assert change.main_edit.recorded.revert_command


@pytest.mark.parametrize(("kind", "body"), [(kinds.DEPLOYMENT, workload("web", 2)), (kinds.RESOURCE_QUOTA, {})])
async def test_later_creation_is_a_change_and_the_installation_is_not(kind, body):
    shop = install()
    shop.put(kind, "extra", body)
    (change,) = list_all_changes(await shop.gather())
    assert (change.main_edit.verb, WEB in change.workloads) == ("created", True)


@pytest.mark.parametrize(("size", "is_edit"), [(1, False), (2, True)])
async def test_diagnosis_and_timeline_agree_on_a_replaced_config_map(size, is_edit):
    shop, reader = Recorder(), workload("web")
    pod = reader["spec"]["template"]["spec"]
    pod["volumes"] = [{"name": "config", "configMap": {"name": "web"}}]
    pod["containers"][0]["volumeMounts"] = [{"name": "config", "mountPath": "/config"}]
    shop.put(kinds.DEPLOYMENT, "web", reader)
    shop.put(kinds.CONFIG_MAP, "web", data(size=1))
    shop.delete(kinds.CONFIG_MAP, "web", after=600)
    shop.put(kinds.CONFIG_MAP, "web", data(size=size))
    shop.now += timedelta(minutes=1)
    evidence = await shop.gather()
    assert (
        bool(list_changes(evidence))
        is bool(find_config_edit(build_case(evidence, None, shop.now).by_ref[WEB]))
        is is_edit
    )


async def test_replaced_workload_is_one_change():
    shop = install()
    shop.delete(kinds.DEPLOYMENT, "api")
    shop.put(kinds.DEPLOYMENT, "api", workload("api", 2))
    (change,) = list_all_changes(await shop.gather())
    assert change.description == "Deployment/api was re-created (containers[api].image: api:1 → api:2)"


@pytest.mark.parametrize(
    ("kind", "name", "body", "namespace"),
    [
        (kinds.MUTATING_WEBHOOK, "inject", webhook(), None),
        (kinds.NAMESPACE, "shop", {"metadata": {"labels": {"tier": "private"}}}, None),
        (kinds.CLUSTER_ROLE, "web", {"rules": [{"verbs": ["private"]}]}, None),
        (kinds.ROLE, "web", {"rules": [{"verbs": ["private"]}]}, "shop"),
        (kinds.CONFIG_MAP, "coredns", data(Corefile="private"), "kube-system"),
        (kinds.SERVICE, "pay", {"spec": {"selector": {"app": "private"}}}, "billing"),
    ],
)
async def test_shared_object_is_on_the_path_without_its_content(kind, name, body, namespace):
    shop = install()
    shop.put(kind, name, body, namespace)
    evidence = await shop.gather()
    (change,) = list_all_changes(evidence)
    assert change.main_edit.is_shared
    assert WEB in change.workloads | change.callers
    assert change.main_edit.recorded.id == list_edits(await shop.read(kind, name, namespace))[0].id
    assert build_timeline(evidence)[-1].ref == str(change.main_edit.object)
    assert "private" not in f"{change}{build_timeline(evidence)}"
    assert list_changes(evidence) == []


async def test_unrelated_shared_objects_are_not_mentioned():
    shop = install()
    shop.put(kinds.VALIDATING_WEBHOOK, "other", webhook("certificates"))
    shop.put(kinds.MUTATING_WEBHOOK, "other", webhook(namespaceSelector={"matchLabels": {"mesh": "on"}}))
    for kind in (kinds.NAMESPACE, kinds.CLUSTER_ROLE, kinds.PRIORITY_CLASS, kinds.SERVICE):
        shop.put(kind, "other", {}, "billing")
    shop.put(kinds.SERVICE, "pay", {"metadata": {"labels": {"team": "billing"}}}, "billing")
    evidence = await shop.gather()
    assert list_all_changes(evidence) == []
    assert not any("other" in entry.ref for entry in build_timeline(evidence))
