"""Facts are derived once per object version and client, and are never applied to other content."""

import copy
import gc
import weakref

import pytest

from incident_commander._core.ports import PatchType
from incident_commander._facts.kube import pods
from incident_commander._facts.kube.cache import VersionCache, cached_per_version
from incident_commander._facts.redaction.trim import trim
from incident_commander._facts.workloads.topology import Topology
from incident_commander.api import kinds
from incident_rehearsal._simulator.caching import cache_lists
from incident_rehearsal._simulator.objects import copy_json
from incident_rehearsal._simulator.world import World


def build_pod(ready="True", **metadata):
    return kinds.POD.body(
        metadata={"name": "web", "uid": "a", "resourceVersion": "1", **metadata},
        spec={"containers": [{"name": "app"}]},
        status={"conditions": [{"type": "Ready", "status": ready}]},
    )


def test_a_fact_is_derived_once_per_version_and_client():
    derived, cache = [], VersionCache()
    derive = cached_per_version(lambda obj: derived.append(obj["metadata"]["resourceVersion"]))
    listed = cache.share([build_pod()]) + cache.share([build_pod(), build_pod(resourceVersion="2")])
    for pod in listed + VersionCache().share([build_pod()]):
        derive(trim(kinds.POD, pod, ()))
    assert derived == ["1", "2", "1"]


@pytest.mark.parametrize("metadata", [{}, {"uid": ""}, {"resourceVersion": None}])
def test_objects_with_a_repeated_or_missing_version_have_their_own_facts(metadata):
    listed = VersionCache().share([build_pod("True", **metadata), build_pod("False", **metadata)])
    assert list(map(pods.is_ready, listed)) == [True, False]


@pytest.mark.parametrize("duplicate", [dict, copy.copy, copy.deepcopy, copy_json, lambda obj: obj | {}])
def test_a_patched_copy_has_its_own_facts(duplicate):
    (pod,) = VersionCache().share([build_pod()])
    assert pods.is_ready(pod)
    patched = duplicate(pod)
    assert pods.is_ready(patched)
    patched["status"] = {}
    assert (pods.is_ready(pod), pods.is_ready(patched)) == (True, False)


def test_a_config_map_is_trimmed_again_when_the_services_change():
    plain = kinds.CONFIG_MAP.body(
        metadata=build_pod()["metadata"], data={"app.conf": "a 1\nconnect ledger:5432;\n", "DB": "ledger"}
    )
    (cached,) = VersionCache().share([plain])
    expected = [trim(kinds.CONFIG_MAP, plain, services) for services in ((), {"ledger"})]
    assert expected[0] != expected[1]
    assert [trim(kinds.CONFIG_MAP, cached, services) for services in ((), {"ledger"})] == expected


async def test_a_client_shares_listed_versions_but_not_dry_run_results():
    world = World(0)
    world.add_namespace("shop")
    world.set_config("shop", "settings", {"URL": "http://a:80"})
    cluster, kind = cache_lists(world.cluster(), world.clock), kinds.CONFIG_MAP
    (listed,) = await cluster.list(kind, "shop")
    trimmed, patch = trim(kind, listed, ()), {"data": {"URL": "http://b:80"}}
    preview = await cluster.patch(kind, "shop", "settings", patch, patch_type=PatchType.MERGE, dry_run=True)
    assert trim(kind, preview, ())["data"] != trimmed["data"]
    world.clock.advance(60)
    assert trim(kind, (await cluster.list(kind, "shop"))[0], ()) is trimmed


def test_objects_and_facts_are_freed_without_garbage_collection():
    cache = VersionCache()
    gc.disable()
    try:
        (pod,) = cache.share([build_pod()])
        trimmed = trim(kinds.POD, pod, ())
        pods.find_container_problems(trimmed)
        Topology({"pods": [trimmed]}).list_owned(trimmed, kinds.POD)
        references = weakref.ref(pod), weakref.ref(trimmed)
        del pod, trimmed
        assert [reference() for reference in references] == [None, None]
    finally:
        gc.enable()
