"""Evidence collection in namespaces with many healthy workloads."""

import asyncio
from dataclasses import replace

import pytest

from incident_agents._voters.evidence_source import EvidenceSource
from incident_agents._voters.history import SerialHistory
from incident_commander._core.ports.freshness import require_fresh_reads
from incident_commander._facts.collect import narrowing
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import VOTER_SCOPE, Limits, Scope, build_polling_scope
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.kube import fields
from incident_commander._fixes.journal.memory import Memory
from incident_commander.api import kinds
from incident_commander.api.incident import Outcome
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from tests.simulation.test_blast_radius import CRASHING, HEALTHY, Shop, crashes_in_release_2

WEB = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")
RELATED = Scope(VOTER_SCOPE.kinds, logs=False, metrics=False, narrow_if=narrowing.is_degraded)


@pytest.fixture
def crowded(monkeypatch):
    """Seven unrelated Deployments, of which the last two are not needed as peers."""
    monkeypatch.setattr(narrowing, "MIN_OMITTED", 4)
    shop = Shop()
    for index in range(7):
        shop.deploy(f"app-{index}")
    return shop


@pytest.fixture
def shop(crowded):
    shop = crowded
    shop.deploy("web", lambda _: CRASHING, env={"CART_URL": "http://cart"})
    shop.deploy("cart", env={"DB_HOST": "db"})
    shop.deploy("db")
    shop.deploy("front", env={"WEB_URL": "http://web.shop.svc"})
    shop.deploy("other", lambda _: CRASHING)
    return shop


async def collect(shop, scope, **options):
    world = shop.world
    world.clock.advance(40)
    return await gather(
        WEB, cluster=world.cluster("admin"), metrics=None, clock=world.clock, namespace="shop", scope=scope, **options
    )


async def test_narrowing_retains_callers_dependencies_failing_workloads_and_peers(shop):
    evidence = await collect(shop, RELATED)
    expected = {"web", "cart", "db", "front", "other", *(f"app-{index}" for index in range(5))}
    for kind in (kinds.DEPLOYMENT, kinds.SERVICE):
        assert set(map(fields.name, evidence.list_objects(kind))) == expected
    assert {"pods", "services", "deployments.apps"} <= set(evidence.partial)
    assert not RELATED.covers(Scope((kinds.POD,), logs=False, metrics=False))


def list_apps(pods):
    return {fields.name(pod).rsplit("-", 2)[0] for pod in pods}


class RecordingCluster:
    def __init__(self, cluster):
        self.get, self._cluster, self.downloaded = cluster.get, cluster, []

    async def list(self, kind, *args, **selectors):
        objects = await self._cluster.list(kind, *args, **selectors)
        self.downloaded += objects if kind in (kinds.POD, kinds.NODE) else []
        return objects


async def test_omitted_pods_and_nodes_are_not_downloaded(shop):
    shop.world.clock.advance(40)
    cluster = RecordingCluster(shop.world.cluster("admin"))
    evidence = await gather(WEB, cluster=cluster, metrics=None, clock=shop.world.clock, namespace="shop", scope=RELATED)
    assert len(cluster.downloaded) == len(evidence.list_objects(kinds.POD)) == 20
    assert evidence.find(kinds.NODE, None, "node")
    assert "nodes" in evidence.partial


async def test_a_small_namespace_is_read_in_full(shop, monkeypatch):
    monkeypatch.setattr(narrowing, "MIN_OMITTED", 5)
    evidence = await collect(shop, RELATED)
    assert (len(evidence.list_objects(kinds.POD)), evidence.partial) == (24, ())


@pytest.mark.parametrize("sign", ["release", "warning", None])
async def test_a_recent_release_or_a_warning_retains_a_healthy_deployment(shop, sign):
    suspect = shop.deploy("suspect")
    shop.world.clock.advance(40)
    if sign == "release":
        suspect.roll_out(tag="2")
    if sign == "warning":
        pod = {"kind": "Pod", "namespace": "shop", "name": fields.name(suspect.stage(None, "").pods()[0])}
        shop.world.apply(kinds.EVENT, "shop", {"metadata": {"name": "e"}, "type": "Warning", "involvedObject": pod})
    shop.world.clock.advance(120)
    apps = list_apps((await collect(shop, RELATED)).list_objects(kinds.POD))
    assert apps & {"suspect", "app-6"} == ({"suspect"} if sign else set())


async def test_a_voter_finds_the_same_callers_without_downloading_other_pods(shop):
    shop.world.set_config("shop", "routes", {"UPSTREAM": "http://web:8080"})
    shop.deploy("proxy", config="routes")
    shop.world.clock.advance(40)
    cluster = RecordingCluster(shop.world.cluster("admin"))
    narrowed = await read_situation(cluster, WEB, with_config=True, trust_templates=True)
    assert list_apps(cluster.downloaded) == {"web", "front", "proxy"}
    assert [fields.name(caller.workload) for caller in narrowed.callers] == ["front", "proxy"]
    assert narrowed.callers == (await read_situation(cluster, WEB, with_config=True)).callers


async def release_web(shop, program):
    web = shop.deploy("web", program)
    await shop.wait()
    web.roll_out(tag="2")
    status = await shop.result()
    return status, any("unrelated to the target" in gap for gap in status.gaps)


async def test_a_failing_rollout_is_rolled_back_from_narrowed_evidence(crowded):
    crowded.deploy("front", env={"WEB_URL": "http://web"})
    status, was_narrowed = await release_web(crowded, crashes_in_release_2)
    assert (status.outcome, was_narrowed) == (Outcome.REMEDIATED, True)
    assert [entry.name for entry in status.plan.blast_radius.dependants] == ["front"]


async def test_a_log_that_names_an_omitted_service_widens_the_diagnosis(crowded):
    crash = Behaviour(exit_after=1.0, exit=Exit(1, ("loaded the rates from app-6:8080", "KeyError: 'region'")))
    status, was_narrowed = await release_web(crowded, lambda context: HEALTHY if context.tag == "1" else crash)
    assert (status.outcome, was_narrowed) == (Outcome.REMEDIATED, False)


async def test_a_failed_call_widens_the_diagnosis_so_that_a_missing_service_is_noticed(crowded):
    crash = Behaviour(exit_after=1.0, exit=Exit(1, ("dial tcp: lookup ledger on 10.96.0.10:53: no such host",)))
    _, was_narrowed = await release_web(crowded, lambda context: HEALTHY if context.tag == "1" else crash)
    assert not was_narrowed


async def test_objects_that_select_omitted_pods_yield_no_hypothesis(crowded):
    selector, backend = {"matchLabels": {"app": "app-6"}}, {"service": {"name": "app-6", "port": {"name": "http"}}}
    specs = {
        kinds.POD_DISRUPTION_BUDGET: {"selector": selector, "minAvailable": 1},
        kinds.NETWORK_POLICY: {"podSelector": selector, "ingress": [{"from": [{"podSelector": selector}]}]},
        kinds.INGRESS: {"defaultBackend": backend},
    }
    for kind, spec in specs.items():
        crowded.world.apply(kind, "shop", {"metadata": {"name": "extra"}, "spec": spec})
    status, was_narrowed = await release_web(crowded, crashes_in_release_2)
    assert ({hypothesis.object.name for hypothesis in status.hypotheses}, was_narrowed) == ({"web"}, True)


async def test_a_dependency_behind_an_alias_is_retained(crowded):
    crowded.deploy("postgres")
    alias = {"type": "ExternalName", "externalName": "postgres.shop.svc.cluster.local"}
    crowded.world.apply(kinds.SERVICE, "shop", {"metadata": {"name": "db"}, "spec": alias})
    crowded.deploy("web", lambda _: CRASHING, env={"DB_HOST": "db"})
    apps = list_apps((await collect(crowded, RELATED)).list_objects(kinds.POD))
    assert apps & {"postgres", "app-6"} == {"postgres"}


@pytest.mark.parametrize("is_failing", [True, False])
async def test_indirect_callers_are_retained_only_on_a_path_to_a_failure(shop, is_failing):
    shop.deploy("edge", env={"FRONT_URL": "http://front", "OTHER_URL": "http://app-6"})
    shop.deploy("outer", lambda _: CRASHING if is_failing else HEALTHY, env={"EDGE_URL": "http://edge"})
    apps = list_apps((await collect(shop, RELATED)).list_objects(kinds.POD))
    assert apps & {"edge", "outer", "app-6"} == ({"edge", "outer"} if is_failing else set())


@pytest.mark.parametrize(("is_edited", "retained"), [(False, 6), (True, 8)])
async def test_a_chain_of_dependencies_ends_after_the_nearest_or_at_the_last_changed_one(crowded, is_edited, retained):
    for index in range(10):
        crowded.deploy(f"hop-{index}", env={"URL": f"http://hop-{index + 1}"}, config="settings" if index == 7 else "")
    crowded.world.clock.advance(600)
    if is_edited:
        crowded.set_timeout("6")
    crowded.deploy("web", lambda _: CRASHING, env={"URL": "http://hop-0"})
    scope = replace(RELATED, kinds=(*RELATED.kinds, kinds.CONFIG_MAP))
    apps = list_apps((await collect(crowded, scope)).list_objects(kinds.POD))
    assert apps == {"web", *(f"hop-{index}" for index in range(retained))}


async def test_failing_peers_are_sampled_by_symptom(crowded):
    for name in ("web", *(f"peer-{index}" for index in range(8))):
        crowded.deploy(name, lambda _: CRASHING)
    crowded.deploy("unusual", lambda _: Behaviour(exit_after=1.0, exit=Exit(139)))
    evidence = await collect(crowded, RELATED)
    apps = list_apps(evidence.list_objects(kinds.POD))
    assert (sum(app.startswith("peer") for app in apps), "unusual" in apps) == (3, True)
    subjects = [{"metadata": event["involvedObject"]} for event in evidence.list_objects(kinds.EVENT)]
    assert list_apps(subject for subject in subjects if subject["metadata"]["kind"] == "Pod") == apps


async def test_a_recent_rollback_to_an_old_replica_set_is_retained(crowded):
    suspect = crowded.deploy("suspect")
    for tag, seconds in (("1", 60), ("2", 7200), ("1", 120)):
        suspect.roll_out(tag=tag)
        crowded.world.clock.advance(seconds)
    crowded.deploy("web", lambda _: CRASHING)
    apps = list_apps((await collect(crowded, RELATED)).list_objects(kinds.POD))
    assert apps & {"suspect", "app-6"} == {"suspect"}


async def test_verification_does_not_reuse_the_evidence_of_a_slow_vote():
    shop = Shop()
    await release_web(shop, crashes_in_release_2)
    source = EvidenceSource(shop.world.cluster("admin"), None, shop.world.clock, parts=True)
    with require_fresh_reads():
        await source.diagnosis(shop.incident())
    shop.label("web", {"changed": "after-the-vote"})
    async with source.collect_after_change(shop.incident()) as evidence:
        assert "changed" in evidence.find(kinds.DEPLOYMENT, "shop", "web")["metadata"]["labels"]


async def test_changing_nodes_do_not_displace_a_config_edit_from_the_evidence():
    shop = Shop()
    shop.deploy("web", config="settings")
    await shop.wait(60)
    shop.set_timeout("6")
    await shop.wait(60)
    for index in range(20):
        shop.world.add_node(f"new-{index}")
    await shop.wait(60)
    history = Memory(shop.world.cluster("admin"), shop.world.clock.now, OPERATOR_NAMESPACE)
    evidence = await collect(shop, VOTER_SCOPE, history=history, limits=Limits(versions=12))
    assert len(evidence.versions) == 12
    assert [v.content["data"]["TIMEOUT"] for v in evidence.versions if v.name == "settings"] == ["6", "5"]


async def test_nothing_is_omitted_while_a_pod_cannot_be_scheduled(shop):
    shop.deploy("huge", memory_mib=1_000_000)
    evidence = await collect(shop, RELATED)
    assert (len(evidence.list_objects(kinds.DEPLOYMENT)), evidence.partial) == (13, ())


async def test_a_health_poll_lists_only_the_objects_of_its_target(shop):
    evidence = await collect(shop, build_polling_scope(WEB))
    counts = {resource: len(objects) for resource, objects in evidence.objects.items()}
    assert counts == {"deployments.apps": 1, "replicasets.apps": 1, "pods": 2}
    assert set(evidence.partial) == set(counts)


async def test_each_vote_downloads_the_change_journals_exactly_once():
    world, requests = Shop().world, []

    class SlowCluster:
        async def get(self, *address):
            requests.append(address)
            await asyncio.sleep(0)
            return world.api.get(*address)

    history = SerialHistory(Memory(SlowCluster(), world.clock.now, OPERATOR_NAMESPACE))
    for seconds in (0, 0, 10):
        requests.clear()
        with require_fresh_reads():
            await asyncio.gather(history.since("shop", world.clock.now()), history.versions(kinds.SERVICE, "shop", "a"))
            world.clock.advance(seconds)
            await history.findings(world.clock.now())
        assert len(requests) == len(set(requests)) > 0


async def test_only_healthy_unrelated_pods_without_an_owner_are_omitted(shop):
    def add_pod(name, like="app-0", **container):
        image = shop.world.api.get(kinds.DEPLOYMENT, "shop", like)["spec"]["template"]["spec"]["containers"][0]["image"]
        spec = {"containers": [{"name": "app", "image": image, **container}]}
        shop.world.apply(kinds.POD, "shop", {"metadata": {"name": name, "labels": {"job": name}}, "spec": spec})

    for name in (*(f"bare-{index}" for index in range(7)), "exposed", "warned", "cart"):
        add_pod(name)
    add_pod("failing", like="other")
    add_pod("caller", args=["http://web"])
    service = {"selector": {"job": "exposed"}, "ports": [{"port": 80}]}
    shop.world.apply(kinds.SERVICE, "shop", {"metadata": {"name": "exposed"}, "spec": service})
    warned = {"kind": "Pod", "namespace": "shop", "name": "warned"}
    shop.world.apply(kinds.EVENT, "shop", {"metadata": {"name": "e"}, "type": "Warning", "involvedObject": warned})
    evidence = await collect(shop, RELATED)
    retained = {fields.name(pod) for pod in evidence.list_objects(kinds.POD) if "job" in pod["metadata"]["labels"]}
    assert retained == {*(f"bare-{index}" for index in range(5)), "exposed", "warned", "cart", "failing", "caller"}
    assert {"bare-6", shop.world.api.get(kinds.POD, "shop", "bare-6")["status"]["podIP"]} <= evidence.omitted_hosts
    assert "bare-6" not in str(evidence.list_objects(kinds.EVENT))
