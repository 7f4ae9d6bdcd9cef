"""Wrong values are refused before anything is installed, with a message that names the value."""

import re

import pytest
import yaml

from charts.helm import CHART, HelmError, helm, template
from e2e.harness.install import ALL_ACTIONS


def test_the_chart_passes_its_linter() -> None:
    assert "0 chart(s) failed" in helm("lint", "--strict", str(CHART))


@pytest.mark.parametrize(
    ("setting", "said"),
    [
        ("actions.RestartRolout=false", "RestartRolout"),
        ("networkPolicy.enabled=false", "networkPolicy"),
        ("gateway.replicas=many", "/gateway/replicas"),
        ("coordinator.replicas=-1", "/coordinator/replicas"),
        ("gateway.replicas=0", "/gateway/replicas"),
        ("coordinator.replicas=0", "/coordinator/replicas"),
        ("executor.replicas=0", "/executor/replicas"),
        ("agents.replicas=0", "/agents/replicas"),
        ("executor.systemNamespaces={kube-sytem}", "/executor/systemNamespaces"),
        ("networkPolicies.notificationPorts={https}", "/networkPolicies/notificationPorts"),
        ("logLevel=loud", "/logLevel"),
        ("prometheus.url=prometheus:9090", "/prometheus/url"),
        ("image.digest=latest", "/image/digest"),
        ("gateway.service.port=70000", "/gateway/service/port"),
        ("keys.validityDays=0", "/keys/validityDays"),
        ("actions.DeletePod=sometimes", "/actions/DeletePod"),
        ("metrics.serviceMonitor.interval=often", "/metrics/serviceMonitor/interval"),
        ("agents.oracle.resources=x", "oracle"),
        ("notifications.people[0].user=ann", "slack"),
        ("notifications.people[0].user=system:admin,notifications.people[0].slack=T1/U1", "/notifications/people/0"),
        ("notifications.people[0].user=ann,notifications.people[0].slack=U1", "/notifications/people/0/slack"),
        ("notifications.destinations.chat.type=slac", "/notifications/destinations/chat/type"),
        ("notifications.destinations.chat.urlFile.name=x", "/notifications/destinations/chat"),
        ("notifications.destinations.chat.type=slack,notifications.destinations.chat.adress=x", "adress"),
    ],
)
def test_a_wrong_value_is_named(setting: str, said: str) -> None:
    with pytest.raises(HelmError) as refused:
        template("--set", setting)
    assert said in str(refused.value)


def test_a_certificate_without_an_issuer_is_refused_with_what_to_set() -> None:
    with pytest.raises(HelmError, match=r"gateway.tls.certManager.issuerRef.name is empty"):
        template("--set", "gateway.tls.certManager.enabled=true")


@pytest.mark.parametrize("off", ["CordonNode", "UncordonNode"])
def test_draining_without_what_undoes_it_is_refused(off: str) -> None:
    with pytest.raises(HelmError, match=r"or actions\.DrainNode=false"):
        template("--set", f"{ALL_ACTIONS},actions.{off}=false")
    template("--set", f"{ALL_ACTIONS},actions.{off}=false,actions.DrainNode=false")


def test_the_production_example_leaves_nodes_alone() -> None:
    text = template("--values", str(CHART / "examples" / "production.yaml"))
    rendered = [m for m in yaml.safe_load_all(text) if m]
    rules = [
        r for m in rendered if m["kind"] == "ClusterRole" and "executor" in m["metadata"]["name"] for r in m["rules"]
    ]
    rules += [r for m in rendered if m["metadata"]["name"] == "incident-commander-actions" for r in m.get("rules", [])]
    assert len(rules) > 10
    assert not [r for r in rules if "nodes" in r["resources"] and set(r["verbs"]) - {"get", "list", "watch"}]


def test_the_example_for_eks_goes_on_top_of_the_one_for_production() -> None:
    files = [part for name in ("production", "eks") for part in ("--values", str(CHART / "examples" / f"{name}.yaml"))]
    rendered = [m for m in yaml.safe_load_all(template(*files)) if m]
    (account,) = [m for m in rendered if m["kind"] == "ServiceAccount" and m["metadata"]["name"] == "coordinator"]
    assert "eks.amazonaws.com/role-arn" in account["metadata"]["annotations"]
    assert [m for m in rendered if m["kind"] == "Certificate"]


def test_an_old_kubernetes_is_refused() -> None:
    with pytest.raises(HelmError, match=r"1\.30"):
        template("--kube-version", "1.29.0")


class TestWhatCannotBeMeantTogether:
    def refused(self, *settings: str) -> str:
        with pytest.raises(HelmError) as refused:
            template(*(part for setting in settings for part in ("--set", setting)))
        return str(refused.value)

    def test_every_variable_that_the_chart_sets_is_refused_in_extra_env_with_the_value_to_use(self) -> None:
        everything = [
            "prometheus.url=https://p",
            "prometheus.tokenSecret.name=t",
            "prometheus.caSecret.name=c",
            "gateway.tls.secretName=g",
            "notifications.destinations.chat.type=slack,notifications.destinations.chat.url=https://chat",
            "languageModels.models.m.type=bedrock,languageModels.models.m.region=eu-central-1",
            "audit.sinks.s.type=kinesis,audit.sinks.s.stream=arn",
            "notifications.people[0].user=ann,notifications.people[0].slack=T1/U1",
            "actions.DeletePod=false",
        ]
        texts = [template("--set", ",".join([*everything, f"allInOne.enabled={one}"])) for one in ("true", "false")]
        found = {name for text in texts for name in re.findall(r"\bINCIDENT_COMMANDER_[A-Z0-9_]+", text)}
        assert len(found) > 10
        for name in found:
            said = self.refused(f"extraEnv.{name}=x")
            assert f"extraEnv.{name}: the chart sets this variable itself; use " in said

    def test_a_record_in_a_file_needs_a_volume(self) -> None:
        file = ("audit.sinks.archive.type=file", "audit.sinks.archive.path=/var/lib/incident-commander/audit/e.jsonl")
        assert "its events would be lost with the pod" in self.refused(*file)

    @pytest.mark.parametrize(
        "told", ["type=s3,{}.bucket=b", "type=postgresql", "type=dynamodb", "type=kinesis", "type=file"]
    )
    def test_a_sink_without_what_it_needs_is_refused(self, told: str) -> None:
        place = "audit.sinks.archive"
        assert "audit/sinks/archive" in self.refused(f"audit.volumeClaim=a,{place}.{told.format(place)}")

    def test_the_address_of_a_database_may_be_a_secret(self) -> None:
        place = "audit.sinks.archive"
        for url in (f"{place}.url=postgresql://db/audit", f"{place}.urlFile.name=a,{place}.urlFile.key=b"):
            assert "type: postgresql" in template("--set", f"{place}.type=postgresql,{url}")

    def test_other_variables_are_taken(self) -> None:
        assert "INCIDENT_COMMANDER_ALERTMANAGER_URL" in template(
            "--set", "extraEnv.INCIDENT_COMMANDER_ALERTMANAGER_URL=http://a,extraEnv.HTTPS_PROXY=http://p"
        )

    @pytest.mark.parametrize(
        "label",
        [
            "app.kubernetes.io/name",
            "app.kubernetes.io/instance",
            "app.kubernetes.io/component",
            "app.kubernetes.io/version",
            "helm.sh/chart",
            "incidentcommander.io/voter",
        ],
    )
    def test_labels_by_which_pods_are_found_cannot_be_overridden(self, label: str) -> None:
        said = self.refused(f"podLabels.{label.replace('.', chr(92) + '.')}=mine")
        assert f"podLabels: {label} is reserved for the chart's pod selectors" in said

    def test_other_labels_are_put_on_every_pod(self) -> None:
        rendered = [m for m in yaml.safe_load_all(template("--set", "podLabels.team=sre")) if m]
        deployments = [m for m in rendered if m["kind"] == "Deployment"]
        assert {m["spec"]["template"]["metadata"]["labels"]["team"] for m in deployments} == {"sre"}

    @pytest.mark.parametrize("secret", ["tokenSecret", "caSecret"])
    def test_credentials_for_no_prometheus_are_refused(self, secret: str) -> None:
        assert f"prometheus.{secret}.name is set and prometheus.url is not" in self.refused(
            f"prometheus.{secret}.name=s"
        )

    @pytest.mark.parametrize("secret", ["tokenSecret", "caSecret"])
    def test_a_token_is_sent_by_https_only(self, secret: str) -> None:
        said = self.refused(f"prometheus.{secret}.name=s", "prometheus.url=http://prometheus:9090")
        assert "prometheus.url is http://prometheus:9090" in said
        assert "use https://" in said
