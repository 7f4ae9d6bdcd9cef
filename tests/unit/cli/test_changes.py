"""What people read at 3 a.m.: who changed what, and what it was before."""

import json
from dataclasses import replace

import pytest
from typer.testing import CliRunner

from incident_commander._cli.apps import full_app
from incident_commander._cli.work.session import Connection, Session
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.changes.differences import Difference
from incident_commander._fixes.guards.attempt_record import to_text
from incident_commander._fixes.guards.stored.attempts import ATTEMPTS_CONFIG_MAP
from incident_commander.api.incident import StepOutcome
from incident_commander.api.kinds import CLUSTER_ROLE, CLUSTER_ROLE_BINDING, CONFIG_MAP, DEPLOYMENT, INCIDENT
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR as EXECUTOR
from incident_commander.api.role import Role
from incident_rehearsal._simulator.behaviour import Behaviour
from incident_rehearsal._simulator.journals import start_journals
from incident_rehearsal._simulator.objects import kube_time
from tests.unit.fixes.guards.scene import past
from tests.unit.rehearsal.simulator.shop import Shop


class Night(Shop):
    """A shop whose journals began ten minutes before its ConfigMap was broken."""

    def __init__(self):
        super().__init__({"1": Behaviour(), "2": Behaviour()})
        made = {"metadata": {"name": "settings"}, "data": {"app.yaml": "pool:\n  size: 10\nlog: info"}}
        self.world.api.create(CONFIG_MAP, "shop", made, manager="helm")
        self.journals = start_journals(self.world.api.store, self.world.clock)
        self.world.clock.advance(600)

    def edit(self, text, minutes=1):
        self.world.edit(CONFIG_MAP, "shop", "settings", data={"app.yaml": text})
        self.world.clock.advance(60 * minutes)

    def says(self, *words, code=0, command="changes"):
        async def connect(where):
            async def close():
                pass

            return Connection(self.world.cluster(), "shop", close)

        session = Session(connect=connect, now=self.world.clock.now)
        done = CliRunner().invoke(full_app(), [command, *words], obj=session, env={"COLUMNS": "120"})
        assert done.exit_code == code, done.output
        return done.output


def test_an_edit_is_shown_by_its_line_its_tool_and_its_age():
    night = Night()
    night.edit("pool:\n  size: 0\nlog: info")
    assert "1m ago  ConfigMap/shop/settings  changed by kubectl edit" in night.says()
    assert "data.app.yaml line 2: size: 10 → size: 0" in night.says()
    assert "ConfigMap/shop/settings" in night.says("cm/settings")
    assert "did you mean configmap?" in night.says("confgmap/settings", code=2)
    assert "No changes to deployment recorded in the last 2h in namespace shop" in night.says("deployment")


def test_what_the_operator_took_back_is_told_as_the_persons_wish():
    night = Night()
    night.world.api.change(
        DEPLOYMENT, "shop", "web", lambda old: {**old, "spec": {**old["spec"], "replicas": 2}}, manager=EXECUTOR
    )
    undone = replace(past(StepOutcome.UNDONE), undone_by="ann@example.org")
    at = night.world.clock.now()
    step = undone.attempt.steps[0].model_copy(update={"finished_at": at})
    undone = replace(undone, attempt=undone.attempt.model_copy(update={"steps": [step], "finished_at": at}))
    night.world.clock.advance(60)
    assert "Deployment/shop/web  changed by Incident Commander" in night.says()
    kept = {"metadata": {"name": ATTEMPTS_CONFIG_MAP}, "data": {"attempts": to_text([undone], at)}}
    night.world.apply(CONFIG_MAP, "incident-commander", kept)
    assert "Deployment/shop/web  reverted for ann@example.org by Incident Commander" in night.says()
    change, *_ = json.loads(night.says("deployment/web", "-o", "json"))["changes"]
    assert (change["tool"], change["undoneFor"]) == ("Incident Commander", "ann@example.org")


def test_piped_output_keeps_the_id_on_the_line_of_its_object():
    night = Night()
    night.world.api.create(CONFIG_MAP, "shop", {"metadata": {"name": "long-" * 20 + "name"}})
    night.world.clock.advance(60)
    assert any("ConfigMap/shop/long-" in line and " ID " in line for line in night.says().splitlines())


@pytest.mark.parametrize(
    ("length", "expected"), [(0, "… → [2, 80"), (30, "80, 2, 80"), (200, "80, 2, 80"), (500, "see -o json")]
)
def test_long_values_are_shown_where_they_differ(length, expected):
    before, after = ([80] * length + [port] + [80] * 30 for port in (1, 2))
    assert expected in Difference("spec.ports", "ports", before, after).format_excerpt()


def test_a_restart_is_no_change_of_the_program():
    night = Night()
    stamp = {"kubectl.kubernetes.io/restartedAt": "2026-01-05T09:15:00Z"}

    def restart(old):
        template = {**old["spec"]["template"], "metadata": {"labels": {"app": "web"}, "annotations": stamp}}
        return {**old, "spec": {**old["spec"], "template": template}}

    night.world.api.change(DEPLOYMENT, "shop", "web", restart, manager="kubectl-rollout")
    night.world.clock.advance(60)
    found = json.loads(night.says("deployment/web", "--since", "5m", "-o", "json"))["changes"]
    assert [(change["what"], change["tool"]) for change in found] == [("Restarted", "kubectl rollout")]


def test_who_is_away_is_named_and_what_the_other_says_is_marked():
    night = Night()
    night.journals[Role.VERIFICATION].away = True
    night.edit("pool:\n  size: 0\nlog: info", minutes=20)
    said = night.says()
    assert "recorded by only one agent" in said
    assert "Note: verification: the change journal has not been updated since" in said


@pytest.mark.parametrize("since", ["soon", "2", "-1h", ""])
def test_a_time_that_is_none_is_refused_with_an_example(since):
    assert "--since 30m, 1h30m or 1d" in Night().says("--since", since, code=2)


def test_an_incident_shows_what_was_changed_before_it():
    night = Night()
    night.edit("pool:\n  size: 0\nlog: info")
    opened = {"creationTimestamp": kube_time(night.world.clock.now())}
    about = {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": "shop", "name": "web"}
    night.world.apply(INCIDENT, "shop", {"metadata": {"name": "web", **opened}, "spec": {"targetRef": about}})
    night.world.clock.advance(5)
    night.edit("pool:\n  size: 10\nlog: info")
    said = " ".join(night.says("web", command="show").split())
    assert "Changed 1m before, ConfigMap/shop/settings changed by kubectl edit: data.app.yaml line 2" in said
    assert "size: 0 → size: 10" not in said


def test_a_bundle_takes_the_journal_along(tmp_path, monkeypatch):
    night = Night()
    monkeypatch.setattr("incident_commander._cli.work.bundle.SystemClock", lambda: night.world.clock)
    night.edit("pool:\n  size: 0\nlog: info")
    night.says("-o", str(tmp_path / "b"), command="bundle")
    found = Bundle(tmp_path / "b")
    assert [version.by for version in found.versions()] == ["kubectl-edit", "helm"]
    assert found.findings() == [finding for finding in found.findings() if "changes" not in finding]
    (tmp_path / "b" / "changes.json").write_text('[{"kind": "Pod"}, 7]')
    broken = Bundle(tmp_path / "b")
    assert broken.versions() == ()
    assert "changes.json: 2 of its entries are not valid object versions" in broken.findings()


def test_a_namespaces_table_omits_cluster_rbac_that_none_of_its_workloads_use():
    night = Night()
    for name in ("shop", "bank"):
        subjects = [{"kind": "ServiceAccount", "namespace": name, "name": "default"}]
        binding = {"roleRef": {"kind": "ClusterRole", "name": name}, "subjects": subjects}
        for kind, body in ((CLUSTER_ROLE_BINDING, binding), (CLUSTER_ROLE, {"rules": []})):
            night.world.api.create(kind, None, {"metadata": {"name": name}, **body})
    night.world.clock.advance(60)
    table = night.says()
    assert all(text in table for text in ("ClusterRole/shop", "ClusterRoleBinding/shop", "-A"))
    assert "bank" not in table
    for options in (["-A"], ["clusterrole"], ["-o", "json"]):
        assert "bank" in night.says(*options)


def test_an_incident_omits_the_installation_of_its_target():
    night = Night()
    spec = night.world.api.get(DEPLOYMENT, "shop", "web")["spec"] | {"replicas": 0}
    night.world.api.create(DEPLOYMENT, "shop", {"metadata": {"name": "cart"}, "spec": spec}, manager="helm")
    night.world.clock.advance(300)
    night.world.api.create(CONFIG_MAP, "shop", {"metadata": {"name": "later"}, "data": {"a": "b"}}, manager="helm")
    night.world.clock.advance(60)
    metadata = {"name": "cart", "creationTimestamp": kube_time(night.world.clock.now())}
    target = DEPLOYMENT.body(namespace="shop", name="cart")
    night.world.apply(INCIDENT, "shop", {"metadata": metadata, "spec": {"targetRef": target}})
    page = night.says("cart", command="show")
    assert (page.count("created by"), "later created" in page) == (1, True)
