"""Who owns what."""

from incident_commander._facts.kube.owners import list_owner_chain, list_pods
from incident_commander._facts.kube.ownership import owns
from incident_commander._facts.kube.revisions import is_in_newest_revision, list_revisions
from incident_commander.api import kinds
from tests.unit.agents.diagnosis.builders import deployment, meta, pod, replica_set, service

WEB = deployment(revision=2)
OLD, NEW = replica_set(WEB, "6d4b75cb6d", revision=1, age=7000), replica_set(WEB, "7f9c8d5b44", revision=2, age=300)
FIRST, SECOND = pod(OLD, "abcde"), pod(NEW, "fghij")
OBJECTS = {
    kinds.DEPLOYMENT.resource: [WEB],
    kinds.REPLICA_SET.resource: [OLD, NEW],
    kinds.POD.resource: [FIRST, SECOND],
}


def test_a_pod_is_climbed_from_to_its_deployment() -> None:
    assert [o["kind"] for o in list_owner_chain(FIRST, OBJECTS)] == ["Pod", "ReplicaSet", "Deployment"]


def test_an_owner_of_the_same_name_with_another_uid_is_not_the_owner() -> None:
    impostor = {**OLD, "metadata": {**OLD["metadata"], "uid": "another"}}
    assert owns(OLD, FIRST)
    assert not owns(impostor, FIRST)


def test_objects_without_uids_are_matched_by_kind_and_name() -> None:
    nameless = {**OLD, "metadata": {k: v for k, v in OLD["metadata"].items() if k != "uid"}}
    assert owns(nameless, FIRST)


def test_an_owner_cycle_ends() -> None:
    one = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": meta("a")}
    two = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": meta("b", owner=one)}
    one["metadata"] = meta("a", owner=two)
    assert len(list_owner_chain(one, {kinds.REPLICA_SET.resource: [one, two]})) <= 8


def test_pods_of_a_deployment_are_found_even_when_its_replica_sets_could_not_be_read() -> None:
    without = {k: v for k, v in OBJECTS.items() if k != kinds.REPLICA_SET.resource}
    assert list_pods(WEB, OBJECTS) == [FIRST, SECOND]
    assert list_pods(WEB, without) == [FIRST, SECOND]


def test_a_service_stands_for_what_it_selects_and_one_without_selector_for_nothing() -> None:
    assert list_pods(service("web", {"app": "web"}), OBJECTS) == [FIRST, SECOND]
    assert list_pods(service("web", {}), OBJECTS) == []


def test_revisions_are_newest_first_and_know_their_pods() -> None:
    known = list_revisions(WEB, OBJECTS)
    assert [r.number for r in known] == [2, 1]
    assert (is_in_newest_revision(FIRST, WEB, known), is_in_newest_revision(SECOND, WEB, known)) == (False, True)
    assert is_in_newest_revision(FIRST, WEB, []) is None


def test_a_pod_without_the_label_of_its_revision_may_be_of_any() -> None:
    store = {"kind": "StatefulSet", "metadata": meta("db"), "status": {"updateRevision": "db-7f9c8d5b44"}}
    told = {"metadata": {"labels": {"controller-revision-hash": "db-6d4b75cb6d"}}}
    assert (is_in_newest_revision({"metadata": {}}, store, []), is_in_newest_revision(told, store, [])) == (None, False)


def test_after_a_rollback_the_older_replica_set_is_the_newest_revision_since_the_rollback() -> None:
    again = {**OLD, "metadata": {**OLD["metadata"], "annotations": {"deployment.kubernetes.io/revision": "3"}}}
    known = list_revisions(WEB, {**OBJECTS, kinds.REPLICA_SET.resource: [again, NEW]})
    assert (known[0].name, known[0].since is not None) == (OLD["metadata"]["name"], True)
    assert str(known[0].since).startswith("2026-03-02")  # when the Deployment last progressed
