"""Grouping of writes into what one deployment changed."""

import random
import sys
from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._facts.changes.change_sets import Basis, Siblings, list_change_sets
from incident_commander._facts.changes.edits import ChangeKind, Interval, ObjectEdit
from incident_commander._facts.changes.workload_changes import build_changes
from incident_commander._facts.redaction.trim import trim
from incident_commander._facts.snapshot import citing
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.applications import Tool, find_application
from incident_commander.api import kinds
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR

START = datetime(2026, 1, 31, 12, tzinfo=UTC)
APPLY = "kubectl-client-side-apply"
MARKS = {
    "helm": lambda name: {"annotations": {"meta.helm.sh/release-name": name}},
    "helm-controller": lambda name: {
        "annotations": {"meta.helm.sh/release-name": name},
        "labels": {"helm.toolkit.fluxcd.io/name": name},
    },
    "argocd-controller": lambda name: {
        "annotations": {"argocd.argoproj.io/tracking-id": f"{name}:apps/Deployment:shop/web"}
    },
    "argocd-application-controller": lambda name: {"labels": {"app.kubernetes.io/instance": name}},
    "kustomize-controller": lambda name: {
        "labels": {"kustomize.toolkit.fluxcd.io/name": name, "kustomize.toolkit.fluxcd.io/namespace": "flux-system"}
    },
}


def build(name, marks=None, kind=kinds.DEPLOYMENT, namespace="shop"):
    return kind.body(metadata={"name": name, "namespace": namespace, **(marks or {})})


def write(obj, seconds, author, readers=None):
    at, target = START + timedelta(seconds=seconds), build_target_ref(obj)
    return ObjectEdit(
        kind=ChangeKind.RELEASE if obj["kind"] == "Deployment" else ChangeKind.CONFIG,
        object=target,
        at=at,
        author=author,
        verb="edited",
        detail="",
        citation=citing.cite_object(obj, "metadata.name"),
        workloads=frozenset(f"Deployment/shop/{name}" for name in readers) if readers else frozenset({str(target)}),
        effective=(Interval(at, at),),
        is_current=True,
        application=find_application(obj, author),
    )


def group(*edits):
    return list_change_sets(build_changes(sorted(edits, key=lambda edit: edit.at)))


def names(sets):
    return sorted(sorted(target.name for target in each.objects) for each in sets)


@pytest.mark.parametrize("manager", MARKS)
def test_overlapping_deployments_of_two_applications_stay_separate(manager):
    shop, blog = MARKS[manager]("shop"), MARKS[manager]("blog")
    sets = group(
        write(build("web", shop), 0, manager),
        write(build("shared", blog, kinds.CONFIG_MAP), 1, manager, readers=["web"]),
        write(build("blog", blog), 2, manager),
        write(build("worker", shop), 40, manager),
        write(build("later", shop), 300, manager),
    )
    assert names(sets) == [["blog", "shared"], ["later"], ["web", "worker"]]
    assert {each.basis for each in sets} == {Basis.OWNERSHIP}


def test_one_apply_rests_on_time_and_ends_at_a_pause_another_client_or_another_namespace():
    sets = group(
        write(build("web", {"labels": {"app.kubernetes.io/instance": "web"}}), 0, APPLY),
        write(build("worker"), 3, APPLY),
        write(build("edited"), 3, "kubectl-edit"),
        write(build("foreign", namespace="bank"), 4, APPLY),
        write(build("later"), 30, APPLY),
    )
    assert names(sets) == [["edited"], ["foreign"], ["later"], ["web", "worker"]]
    assert {each.basis for each in sets} == {Basis.TIME}


@pytest.mark.parametrize("author", ["kubectl-edit", FIELD_MANAGER_EXECUTOR, "kube-controller-manager"])
def test_another_clients_write_is_no_part_of_the_upgrade(author):
    shop = MARKS["helm"]("shop")
    sets = group(write(build("web", shop), 0, "helm"), write(build("worker", shop), 2, author))
    assert [each.basis for each in sets] == [Basis.OWNERSHIP, Basis.TIME]


def test_removal_without_an_author_joins_only_its_applications_deployment():
    shop = MARKS["helm"]("shop")
    sets = group(
        write(build("before", shop, kinds.CONFIG_MAP), 0, ""),
        write(build("web", shop), 1, "helm"),
        write(build("unowned"), 2, ""),
        write(build("manual", shop, kinds.CONFIG_MAP), 30, ""),
    )
    assert names(sets) == [["before", "web"], ["manual"], ["unowned"]]


def test_writing_tool_decides_between_two_marks():
    adopted = build("web", MARKS["helm"]("old") | MARKS["kustomize-controller"]("new"))
    assert str(find_application(adopted)) == "Flux Kustomization flux-system/new"
    assert find_application(adopted, "helm").tool is Tool.HELM


@pytest.mark.parametrize("manager", MARKS)
def test_siblings_include_unchanged_workloads_and_services(manager):
    def mark(name):
        return MARKS[manager](name) | {"managedFields": [{"manager": manager, "time": "2026-01-31T12:00:00Z"}]}

    config = build("pooler", mark("shop"), kinds.CONFIG_MAP)
    workloads = [build("web", mark("shop")), build("blog", mark("blog")), build("web", mark("shop"), namespace="test")]
    service = build("web", mark("shop"), kinds.SERVICE)
    workloads = [trim(kinds.DEPLOYMENT, workload, ()) for workload in workloads]
    siblings = Siblings({kinds.DEPLOYMENT.resource: workloads, kinds.SERVICE.resource: [service]})
    assert siblings.list_members(find_application(config)) == [workloads[0], service]
    assert siblings.list_for_edits([write(config, 0, "kubectl-edit")]) == [workloads[0], service]
    assert not siblings.list_members(find_application(build("unmarked")))


@pytest.mark.parametrize("seed", range(40))
def test_interleaved_deployments_are_recovered_exactly(seed):
    chance, edits, expected = random.Random(seed), [], []
    for application, manager in enumerate([APPLY, *chance.choices(list(MARKS), k=4)]):
        marks, seconds = MARKS.get(manager, lambda _: {})(f"app{application}"), chance.uniform(0, 20)
        for deployment in range(chance.randint(1, 3)):
            expected.append([f"app{application}-{deployment}-{n}" for n in range(chance.randint(1, 8))])
            for name in expected[-1]:
                seconds += chance.uniform(0, 9 if manager == APPLY else 55)
                is_config = chance.random() < 0.4
                obj = build(name, marks, kinds.CONFIG_MAP if is_config else kinds.DEPLOYMENT)
                edits.append(write(obj, seconds, manager, [name, "proxy"] if is_config else None))
            seconds += chance.uniform(61, 200)
    chance.shuffle(edits)
    assert names(group(*edits)) == sorted(expected)


@pytest.mark.parametrize("manager", [APPLY, "helm", "argocd-controller"])
def test_cost_is_linear_in_the_number_of_objects(manager):
    def count_calls(size):
        marks, readers = MARKS.get(manager, lambda _: {})("shop"), [f"web{n}" for n in range(size)]
        edits = [write(build("settings", marks, kinds.CONFIG_MAP), 0, manager, readers)]
        edits += [write(build(name, marks, kinds.CONFIG_MAP), 0, manager, ["proxy"]) for name in readers]
        edits += [write(build(name, marks), 1, manager) for name in readers]
        events, previous = [], sys.getprofile()
        sys.setprofile(lambda *_: events.append(None))
        try:
            assert len(group(*edits)) == 1
        finally:
            sys.setprofile(previous)
        return len(events)

    assert count_calls(200) <= 11 * count_calls(20)
