"""Where the fault lies behind a workload, people are told that object, and only where the evidence leads to it."""

from typing import Any

import pytest
from rich.console import Console

from incident_agents._diagnosis.engine import run_diagnosis
from incident_agents._diagnosis.report.document import build_document
from incident_agents._diagnosis.report.next_step import NextStep
from incident_agents._diagnosis.report.report import Report, report_of
from incident_agents._diagnosis.report.to_change import to_change
from incident_commander._cli.diagnose.markdown import report_markdown
from incident_commander._cli.diagnose.terminal import render_page
from incident_commander._core.ports import Object
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis import builders
from tests.unit.agents.diagnosis.builders import NOW, log, meta
from tests.unit.agents.diagnosis.shop import Shop, shop
from tests.unit.cli.diagnose.test_people import case, found

REFUSED = 'pq: password authentication failed for user "orders"'


def held(kind: str, name: str, **data: str) -> Object:
    return {"apiVersion": "v1", "kind": kind, "metadata": meta(name), "data": data}


def taken(variable: str, name: str, key: str, ref: str = "secretKeyRef") -> Object:
    return {"name": variable, "valueFrom": {ref: {"name": name, "key": key}}}


def crashing(line: str, *more: Object, volumes: tuple[Object, ...] = (), **given: Any) -> Report:
    template = builders.template("web", builders.container(**given), volumes=list(volumes))
    web = builders.deployment(ready=0, template=template)
    owner = builders.replica_set(web, "6d4b75cb6d", ready=0)
    sick = builders.pod(owner, "abcde", builders.crash_looping())
    read = builders.evidence(web, owner, sick, *more, logs=[log(sick, line, previous=True)])
    return report_of("shop", run_diagnosis(read, None, NOW))


def of_shop(made: Shop) -> Report:
    return report_of("shop", run_diagnosis(made.evidence(), builders.incident(), NOW))


def named(report: Report) -> str:
    return str(report.roots[0].to_change or "")


class TestAVariableThatTheProgramNames:
    LINE = "fatal: SMTP_RELAY is not a valid relay"

    def test_leads_to_its_secret_in_every_form_of_the_report(self) -> None:
        report = crashing(self.LINE, env=[taken("SMTP_RELAY", "mail", "relay"), taken("API_KEY", "api", "key")])
        first = build_document(report).to_json()["hypotheses"][0]
        secret = {"apiVersion": "v1", "kind": "Secret", "namespace": "shop", "name": "mail"}
        assert first["toChange"] == {"object": secret, "key": "relay", "readAs": "SMTP_RELAY"}
        assert first["object"]["kind"] == "Deployment"
        assert first["do"].startswith("The setting is in Secret mail, key relay (read as SMTP_RELAY). ")
        console = Console(width=200, record=True)
        console.print(render_page(report))
        assert "Change: Secret/shop/mail, key relay" in console.export_text()
        assert "Change: Secret/shop/mail, key relay" in report_markdown(report)

    def test_is_found_behind_the_prefix_of_a_whole_config_map(self) -> None:
        sources = [{"configMapRef": {"name": "mail"}, "prefix": "SMTP_"}]
        report = crashing(self.LINE, held("ConfigMap", "mail", RELAY="x"), envFrom=sources)
        assert named(report) == "ConfigMap/shop/mail, key RELAY"

    def test_leads_nowhere_when_the_template_sets_it_itself(self) -> None:
        own, sources = [{"name": "SMTP_RELAY", "value": "y"}], [{"configMapRef": {"name": "mail"}}]
        report = crashing(self.LINE, held("ConfigMap", "mail", SMTP_RELAY="x"), envFrom=sources, env=own)
        assert "toChange" not in build_document(report).to_json()["hypotheses"][0]

    def test_leads_nowhere_when_another_one_of_another_object_is_named_too(self) -> None:
        env = [taken("SMTP_RELAY", "mail", "relay"), taken("API_KEY", "api", "key")]
        assert named(crashing("fatal: SMTP_RELAY does not go with API_KEY", env=env)) == ""

    def test_is_no_everyday_word(self) -> None:
        assert named(crashing("FATAL the moon is wrong", env=[taken("FATAL", "flags", "fatal")])) == ""


class TestAFileThatTheProgramNames:
    def mounted(self, line: str, volume: Object, **mount: str) -> str:
        mounts = [{"name": "v", "mountPath": "/etc/rates", **mount}]
        rates = held("ConfigMap", "rates", **{"vat.csv": "x", "fees.csv": "y"})
        return named(crashing(line, rates, volumes=({"name": "v", **volume},), volumeMounts=mounts))

    def test_leads_to_its_key(self) -> None:
        told = self.mounted("fatal: row 3 of /etc/rates/vat.csv is too short", {"configMap": {"name": "rates"}})
        assert told == "ConfigMap/shop/rates, key vat.csv"

    def test_may_be_a_single_key_under_another_name(self) -> None:
        volume = {"configMap": {"name": "rates"}}
        told = self.mounted("fatal: row 3 of /etc/rates is too short", volume, subPath="fees.csv")
        assert told == "ConfigMap/shop/rates, key fees.csv"

    def test_leads_to_a_secret_whose_keys_nobody_may_read_by_its_folder(self) -> None:
        told = self.mounted("fatal: /etc/rates/a.pem is too short", {"secret": {"secretName": "keys"}})
        assert told == "Secret/shop/keys"

    def test_is_not_at_fault_when_it_may_not_be_opened(self) -> None:
        assert self.mounted("fatal: /etc/rates/vat.csv: permission denied", {"configMap": {"name": "rates"}}) == ""


class TestARefusedLogin:
    def refused(self, *env: Object, **more: Any) -> str:
        made = shop("postgres:17", 5432)
        container = made.pods["orders"]["spec"]["containers"][0]
        container |= {"env": [*container["env"], *env], **more}
        made.logs.append(log(made.pods["orders"], *[REFUSED] * 5, container="orders"))
        return named(of_shop(made))

    def test_leads_to_the_only_secret_that_holds_a_password(self) -> None:
        env = taken("DB_PASSWORD", "db", "password"), taken("API_TOKEN", "api", "token")
        assert self.refused(*env) == "Secret/shop/db, key password"

    def test_leads_nowhere_when_a_secret_with_unknown_keys_may_hold_it_too(self) -> None:
        assert self.refused(taken("DB_PASSWORD", "db", "password"), envFrom=[{"secretRef": {"name": "all"}}]) == ""


@pytest.mark.parametrize(
    ("given", "told"),
    [
        ({"env": [taken("ORDERS_URL", "links", "ORDERS_URL", "configMapKeyRef")]}, ", key ORDERS_URL"),
        ({"env": [], "envFrom": [{"configMapRef": {"name": "links"}}]}, ""),
    ],
)
def test_a_wrong_address_leads_to_the_config_map_that_has_it(given: Object, told: str) -> None:
    made = shop()
    made.pods["web"]["spec"]["containers"][0] |= given
    made.more.append(held("ConfigMap", "links", ORDERS_URL="http://orders:9090"))
    line = 'Get "http://orders:9090/": dial tcp 10.96.0.2:9090: connect: connection refused'
    made.logs.append(log(made.pods["web"], *[line] * 6))
    assert named(of_shop(made)) == f"ConfigMap/shop/links{told}"


def test_a_login_that_a_share_refuses_leads_to_the_secret_of_its_volume() -> None:
    csi = {"nodeStageSecretRef": {"name": "share-key", "namespace": "shop"}}
    volume = {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "pv-7"}, "spec": {"csi": csi}}
    cause = found(Cause.VOLUME_MOUNT_FAILED).model_copy(update={"summary": "volume pv-7 cannot be mounted"})
    assert str(to_change(case(volume), cause, NextStep("Compare its key with the Secret."))) == "Secret/shop/share-key"


@pytest.mark.parametrize(
    ("advice", "told"),
    [
        ("Create Secret mail, or correct the reference.", "Secret/shop/mail"),
        ("Set the new password in Deployment/db as well.", "Deployment/shop/db"),
        ("Restart it, so that it reads ConfigMap links again.", None),
        ("Raise its limit (1Gi in Deployment/db), or change that in ConfigMap links.", None),
        ("Add it to Role unheard-of.", None),
        ("Create ConfigMap links where its issuer looks for it.", None),
        ("Restart Deployment/web.", None),
    ],
)
def test_what_the_advice_acts_on_is_named_and_not_what_it_mentions(advice: str, told: str | None) -> None:
    known = case(builders.deployment("web"), builders.deployment("db"), held("ConfigMap", "links"))
    where = to_change(known, found(Cause.CONFIG_MISSING, secret="mail"), NextStep(advice))
    assert (where and str(where)) == told


def test_what_is_only_likely_is_not_named() -> None:
    volumes, mounts = ({"name": "v", "configMap": {"name": "main"}},), [{"name": "v", "mountPath": "/etc/main"}]
    report = crashing("fatal: syntax error", held("ConfigMap", "main", a="b"), volumes=volumes, volumeMounts=mounts)
    assert "ConfigMap main" in report.roots[0].cause.summary
    assert named(report) == ""
