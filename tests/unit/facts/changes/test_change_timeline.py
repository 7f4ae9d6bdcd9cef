"""The timeline groups the edits that were applied together and dates their effect."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from incident_agents._diagnosis.attribution.findings import build_change_finding
from incident_agents._diagnosis.engine import build_case, build_hypothesis
from incident_agents._diagnosis.symptoms.config_edits import find_config_edit
from incident_commander._core.ports import Version
from incident_commander._facts.changes.edits import ChangeKind
from incident_commander._facts.changes.workload_changes import list_changes
from incident_commander._facts.redaction.trim import trim
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds
from incident_commander.api.meta import format_time
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR

START, LONG_AGO = datetime(2026, 1, 5, tzinfo=UTC), -200_000
HELM = {"annotations": {"meta.helm.sh/release-name": "store"}}
WEB = "Deployment/shop/web"


def at(seconds):
    return START + timedelta(seconds=seconds)


class Namespace:
    def __init__(self, *, mounted=False):
        self.objects, self.versions, self.mounted = {}, [], mounted
        self.deployments = {name: self.add(kinds.DEPLOYMENT, name, LONG_AGO, HELM) for name in ("web", "api")}
        for name in self.deployments:
            self.roll_out(name, LONG_AGO, "1")
            self.add(kinds.SERVICE, name, LONG_AGO, {}, spec={"selector": {"app": name}})

    def add(self, kind, name, seconds, metadata, **body):
        identity = {"name": name, "namespace": "shop", "uid": name, "creationTimestamp": format_time(at(seconds))}
        self.objects.setdefault(kind.resource, []).append(kind.body(metadata=identity | metadata, **body))
        return self.objects[kind.resource][-1]

    def roll_out(self, name, seconds, tag, by="kubectl-set", pods=()):
        container = {"name": name, "image": f"{name}:{tag}"}
        spec = {"containers": [container]}
        if self.mounted:
            container["volumeMounts"] = [{"name": "config", "mountPath": "/config"}]
            spec["volumes"] = [{"name": "config", "configMap": {"name": name}}]
        else:
            container["envFrom"] = [{"configMapRef": {"name": name}}]
        deployment = self.deployments[name]
        deployment["spec"] = {"template": {"metadata": {"labels": {"app": name}}, "spec": spec}}
        writes = deployment["metadata"].setdefault("managedFields", [])
        writes.append({"manager": by, "time": format_time(at(seconds))})
        metadata = owned_by(deployment) | {"annotations": {"deployment.kubernetes.io/revision": str(len(writes))}}
        replica_set = self.add(kinds.REPLICA_SET, f"{name}-{len(writes)}", seconds, metadata, spec=deployment["spec"])
        for created in pods:
            ready = {"type": "Ready", "status": "True", "lastTransitionTime": format_time(at(created + 20))}
            status = {"phase": "Running", "conditions": [ready]}
            self.add(kinds.POD, f"{name}-{created}", created, owned_by(replica_set), spec=spec, status=status)

    def edit(self, kind, before, after, by="kubectl-edit"):
        for seconds, content in ((0, after), (LONG_AGO, before)):
            self.versions.append(Version(kind, "shop", "web", "web", at(seconds), by, content, str(content or "")))

    def edit_config(self):
        self.edit(kinds.CONFIG_MAP, {"data": {"WORKERS": "8"}}, {"data": {"WORKERS": "1"}})

    @property
    def evidence(self):
        return Evidence(None, at(900), self.objects, versions=self.versions)


def owned_by(obj):
    name = obj["metadata"]["name"]
    owner = {"apiVersion": "apps/v1", "kind": obj["kind"], "name": name, "uid": name, "controller": True}
    return {"ownerReferences": [owner]}


def test_release_lasts_until_its_last_pod_is_ready_and_ignores_later_replacements():
    shop = Namespace()
    shop.roll_out("web", 0, "2", pods=(0, 20, 600))
    (change,) = list_changes(shop.evidence)
    assert (change.kind, change.author, change.effective) == (ChangeKind.RELEASE, "kubectl set", ((at(0), at(40)),))
    assert "web:1 → web:2" in change.description


@pytest.mark.parametrize(("manager", "count"), [("kubectl-set", 2), ("helm", 1)])
def test_simultaneous_releases_are_one_change_only_within_a_helm_release(manager, count):
    shop = Namespace()
    shop.roll_out("web", 0, "2", manager)
    shop.roll_out("api", 1, "2", manager)
    assert len(list_changes(shop.evidence)) == count


@pytest.mark.parametrize(("mounted", "effective"), [(False, ()), (True, ((at(0), at(120)),))])
def test_config_edit_without_a_restart_takes_effect_only_through_a_volume(mounted, effective):
    shop = Namespace(mounted=mounted)
    shop.edit_config()
    assert [change.effective for change in list_changes(shop.evidence)] == [effective]


def test_config_edit_includes_only_the_restart_that_loads_it():
    shop = Namespace()
    shop.edit_config()
    shop.roll_out("web", 300, "1")
    shop.roll_out("web", 700, "1")
    edit, restart = list_changes(shop.evidence)
    assert (edit.kind, len(edit.edits), edit.effective[0].start) == (ChangeKind.CONFIG, 2, at(300))
    assert restart.kind is ChangeKind.RESTART


@pytest.mark.parametrize(
    ("seconds", "manager", "count"), [(2, "kubectl-set", 1), (200, "kubectl-set", 2), (2, "argocd-controller", 2)]
)
def test_config_edit_and_release_are_one_change_if_applied_together(seconds, manager, count):
    shop = Namespace()
    shop.edit_config()
    shop.roll_out("web", seconds, "2", manager)
    assert len(list_changes(shop.evidence)) == count


def test_own_write_is_separate_and_supersedes_the_release():
    shop = Namespace()
    shop.roll_out("web", 0, "2")
    shop.roll_out("web", 5, "3", FIELD_MANAGER_EXECUTOR)
    assert [(c.is_own, c.is_current) for c in list_changes(shop.evidence)] == [(False, False), (True, True)]


@pytest.mark.parametrize(
    ("kind", "before", "after", "expected"),
    [
        (kinds.DEPLOYMENT, {"replicas": 4}, {"replicas": 1}, ChangeKind.SCALING),
        (kinds.SERVICE, {"selector": {"app": "web"}}, {"selector": {"app": "none"}}, ChangeKind.SERVICE),
        (kinds.INGRESS, {"defaultBackend": {"service": {"name": "web"}}}, None, ChangeKind.ROUTE),
        (kinds.HTTP_ROUTE, {"rules": [{"backendRefs": [{"name": "web"}]}]}, {"rules": []}, ChangeKind.ROUTE),
        (kinds.NETWORK_POLICY, {"podSelector": {"matchLabels": {"app": "web"}}}, None, ChangeKind.NETWORK_POLICY),
    ],
)
def test_edit_affects_the_workload_that_it_cut_off(kind, before, after, expected):
    shop = Namespace()
    shop.edit(kind, {"spec": before}, after and {"spec": after})
    assert [(change.kind, change.workloads) for change in list_changes(shop.evidence)] == [(expected, {WEB})]


def test_labels_and_autoscaling_are_not_changes():
    shop = Namespace()
    shop.edit(kinds.CONFIG_MAP, {"metadata": {}}, {"metadata": {"labels": {"team": "a"}}})
    shop.edit(kinds.DEPLOYMENT, {"spec": {"replicas": 2}}, {"spec": {"replicas": 4}}, "kube-controller-manager")
    assert not list_changes(shop.evidence)


def derive_facts(shop):
    case, change = build_case(shop.evidence, None, at(900)), list_changes(shop.evidence)[0]
    finding = build_change_finding(case, change, confidence=90, summary="", evidence=(), measured=True)
    return build_hypothesis(finding).facts


def test_finding_lists_the_writes_and_commands_for_every_object():
    shop = Namespace()
    shop.edit_config()
    shop.roll_out("web", 1, "2")
    facts = derive_facts(shop)
    assert (facts["editedObjects"], facts["releasedWorkloads"]) == ("ConfigMap/web", "Deployment/web/1")
    assert "inexactRevert" not in facts
    assert facts["remedy"].endswith(
        """kubectl patch ConfigMap/web -n shop --type=merge -p '{"data":{"WORKERS":"8"}}' && """
        "kubectl rollout undo Deployment/web -n shop --to-revision=1"
    )


def test_command_omits_a_value_that_is_not_clearly_harmless():
    shop = Namespace(mounted=True)
    shop.edit(kinds.CONFIG_MAP, {"data": {"SEED": "q7Zp2LmX9vRt4KwB"}}, {"data": {"SEED": "1"}})
    assert derive_facts(shop)["remedy"].startswith("Revert the change to ConfigMap/web: kubectl incident revert ")
    shop.roll_out("web", 1, "2")  # The journals lack this part of the change.
    assert derive_facts(shop)["remedy"].endswith("kubectl incident changes -n shop")


def test_finding_reports_the_part_of_a_change_that_cannot_be_reverted():
    shop = Namespace()
    shop.edit(kinds.NETWORK_POLICY, {"spec": {"podSelector": {}, "ingress": "[REDACTED:token]"}}, None)
    shop.roll_out("web", 1, "2")
    assert derive_facts(shop)["inexactRevert"] == "NetworkPolicy/web remains deleted"


def test_advice_names_a_changed_value_that_is_redacted():
    shop, content = Namespace(mounted=True), {"data": {"TOKEN": "[REDACTED:token]"}}
    shop.edit(kinds.CONFIG_MAP, content, content)
    shop.versions[0] = replace(shop.versions[0], redacted=True, changed_redactions=("/data/TOKEN",))
    facts = derive_facts(shop)
    assert facts["remedy"].endswith("the previous values of ConfigMap/web are redacted: data.TOKEN")
    assert facts.keys().isdisjoint({"editedObjects", "revertCommand"})


def write_config(writes, **flags):
    """Return the workload after writes of (seconds, manager, value). Each write also changes a label."""
    shop = Namespace(mounted=True)
    writes = [(LONG_AGO, "kubectl-create", "8"), *writes]
    for seconds, by, value in writes:
        content = {"metadata": {"labels": {"build": str(seconds)}}, "data": {"WORKERS": value}}
        shop.versions.insert(0, Version(kinds.CONFIG_MAP, "shop", "web", "web", at(seconds), by, content, "d", **flags))
    managed = {by: {"manager": by, "time": format_time(at(seconds))} for seconds, by, _ in writes}
    shop.add(kinds.CONFIG_MAP, "web", LONG_AGO, {"managedFields": [*managed.values()]}, data=content["data"])
    shop.objects["configmaps"] = [trim(kinds.CONFIG_MAP, obj, ()) for obj in shop.objects["configmaps"]]
    return build_case(shop.evidence, None, at(900)).by_ref[WEB]


@pytest.mark.parametrize(
    ("writes", "expected"),
    [
        ([(60, "kubectl-label", "8")], []),
        ([(0, "kubectl-edit", "1"), (60, "kubectl-label", "1")], [(at(0), "kubectl-edit")]),
        ([(0, "helm", "1"), (60, "helm", "1")], [(at(0), "helm")]),
        ([(0, "kubectl-label", "8"), (1, "kubectl-edit", "1")], [(at(1), "kubectl-edit")]),
    ],
)
def test_analysers_and_timeline_agree_that_a_label_is_not_a_config_edit(writes, expected):
    workload = write_config(writes)
    edit = find_config_edit(workload)
    assert ([(edit.at, edit.author)] if edit else []) == expected
    assert [(change.at, change.main_edit.author) for change in list_changes(workload.evidence)] == expected


@pytest.mark.parametrize("flags", [{"redacted": True}, {"confirmed": False}])
def test_write_remains_a_suspect_unless_both_journals_show_all_data_unchanged(flags):
    assert find_config_edit(write_config([(60, "helm", "8")], **flags)).at == at(60)


@pytest.mark.parametrize("labelled_at", [0, 890])
def test_write_that_the_journal_has_yet_to_store_is_a_suspect(labelled_at):
    workload = write_config([(labelled_at, "helm", "8"), (890, "helm", "1")])
    del workload.evidence.versions[0]
    assert find_config_edit(workload).at == at(890)


def test_edit_that_was_already_undone_gets_no_command():
    shop = Namespace(mounted=True)
    shop.edit_config()
    shop.versions.insert(0, replace(shop.versions[1], at=at(60)))
    facts = derive_facts(shop)
    assert (facts.keys() & {"editedObjects", "revertCommand"}, "kubectl" in facts["remedy"]) == (set(), False)


def test_repeated_edit_is_offered_instead_of_refused():
    shop = Namespace(mounted=True)
    shop.edit_config()
    shop.versions.append(replace(shop.versions[0], at=at(2 * LONG_AGO)))
    facts = derive_facts(shop)
    assert (facts["unusualEdit"], ".." in facts["editedObjects"]) == ("true", True)
