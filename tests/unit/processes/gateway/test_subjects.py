"""Application alerts reach their workload through names, hosts and addresses. The cases are model-written."""

import json
import random
from dataclasses import replace
from urllib.parse import urlencode

import pytest
import structlog

from incident_commander import errors
from incident_commander._facts.intake.payload import parse_notification
from incident_commander._facts.intake.subjects.record import RESOLVED_TARGET
from incident_commander._facts.intake.target import get_alert_candidates
from incident_commander._processes.gateway.alerts import directory
from incident_commander._processes.gateway.alerts.receiver import Receiver
from incident_commander._processes.gateway.authentication import User
from incident_commander._processes.gateway.http_error import HttpRefusal
from incident_commander._processes.gateway.metrics import GatewayMetrics
from incident_commander.api import kinds
from incident_commander.api.meta import format_time
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.faults import Fault
from tests.unit.processes.gateway.harness import OPEN, Bench, Reviews, alert, webhook

WORKLOADS = {
    "bank/portal": {"QUEUE": "letters"},
    "bank/ledger": {"OTEL_SERVICE_NAME": "LedgerService"},
    "bank/audit": {"KAFKA_GROUP_ID": "audit.v2"},
    "bank/accounts-db": {},
    "bank/mysqld-exporter": {"DATA_SOURCE_NAME": "reader@(accounts-db:3306)/"},
    "bank/redis-exporter": {"REDIS_ADDR": "redis://cache.example.net:6379"},
    "bank/statement-exporter": {"DB_HOST": "accounts-db"},
    "bank/rates": {},
    "bank-test/rates": {},
    "bank-test/worker": {},
    "data/clickhouse": {},
    "data/kafka": {},
    "data/kafka-exporter": {"BROKERS": "kafka:9092"},
    "obs/clickhouse-exporter": {"SCRAPE_URI": "http://clickhouse.data:8123/"},
    "obs/otel-collector": {},
    "obs/blackbox": {},
    "edge/traefik": {},
    "edge/issuer": {},
    "obs/watcher": {},
}
IPS = {key: f"10.1.0.{number}" for number, key in enumerate(WORKLOADS, 1)}
POD_SUFFIX = "-5d4f8c7b9-2xk4v"
NOWHERE = f"{OPERATOR_NAMESPACE}/"


class Site(Bench):
    def __init__(self):
        super().__init__()
        for namespace in ("bank", "bank-test", "data", "obs", "edge", "default"):
            self.api.create(kinds.NAMESPACE, None, {"metadata": {"name": namespace}})
        for key, env in WORKLOADS.items():
            self.add_workload(key, env)
            self.put(
                kinds.SERVICE,
                key,
                spec={"selector": {"app": key.split("/")[1]}, "ports": [{"name": "admin", "port": 81}]},
            )
        for version in ("v1", "v2"):
            self.add_workload(f"bank/cards-{version}", {}, app="cards")
        self.put(kinds.SERVICE, "bank/cards", spec={"selector": {"app": "cards"}, "clusterIP": "10.96.0.9"})
        paths = [{"path": p, "backend": {"service": {"name": n}}} for p, n in (("/", "portal"), ("/api", "ledger"))]
        self.put(kinds.INGRESS, "bank/main", spec={"rules": [{"host": "bank.test", "http": {"paths": paths}}]})
        backends = [{"name": "rates", "namespace": "bank"}, {"name": "traefik", "weight": 0}]
        self.put(kinds.HTTP_ROUTE, "edge/fx", spec={"hostnames": ["*.fx.test"], "rules": [{"backendRefs": backends}]})
        node = self.api.create(kinds.NODE, None, {"metadata": {"name": "n1"}})
        self.api.change_status(kinds.NODE, node, {"addresses": [{"address": "10.0.0.1"}]})
        self.restart()

    def put(self, kind, key, owners=(), **body):
        namespace, name = key.split("/")
        metadata = {"namespace": namespace, "name": name, "uid": key, "ownerReferences": list(owners)}
        metadata["creationTimestamp"] = format_time(self.clock.now())
        self.api.store.put(kind, kind.body(metadata=metadata, **body))

    def add_workload(self, key, env, app=""):
        name = key.split("/")[1]
        container = {"image": name, "env": [{"name": variable, "value": value} for variable, value in env.items()]}
        template = {"metadata": {"labels": {"app": app or name}}, "spec": {"containers": [container]}}
        self.put(kinds.DEPLOYMENT, key, spec={"template": template})
        owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": name, "uid": key, "controller": True}
        self.put(kinds.POD, key + POD_SUFFIX, [owner], status={"podIP": IPS.get(key, "")})

    def restart(self, reviewer=None):
        settings = replace(OPEN, cluster_labels={"cluster": "east"})
        self.receiver = Receiver(self.cluster(), self.clock, settings, GatewayMetrics(), reviewer)

    async def send(self, *alerts):
        notification = parse_notification(json.dumps(webhook(*alerts)).encode(), self.clock.now())
        return await self.receiver.receive(notification, User("am", "am"))

    def list_targets(self):
        return [f"{i.metadata.namespace}/{getattr(i.spec.target_ref, 'name', '')}" for i in self.incidents()]


def build_alert(text, number=0, **options):
    """Parse ``[SCRAPED/WORKLOAD] label=value... [? expression]``."""
    words, _, expression = text.partition("? ")
    labels = {"alertname": "Anything"}
    for word in words.split():
        if word in WORKLOADS:
            namespace, name = word.split("/")
            labels |= dict.fromkeys(("job", "service", "container"), name)
            labels |= {"namespace": namespace, "pod": name + POD_SUFFIX, "instance": f"{IPS[word]}:9000"}
        else:
            labels.update([word.split("=", 1)])
    return alert(number, at=format_time(VirtualClock().now()), **options, **labels) | {
        "generatorURL": f"/graph?{urlencode({'g0.expr': expression})}"
    }


@pytest.fixture
def site():
    return Site()


CASES = {
    # Routes and hosts
    "namespace=bank ingress=main path=/api": "bank/ledger",
    "namespace=bank ingress=main": "bank/",
    "edge/traefik namespace=bank ingress=main service=portal": "bank/portal",
    "obs/blackbox instance=https://bank.test/api/v1?x=1": "bank/ledger",
    "instance=https://bank.test/apiary": "bank/portal",
    "job=blackbox instance=https://bank.test/ namespace=bank service=audit": "bank/audit",
    "edge/traefik host=eu.fx.test": "bank/rates",
    "host=eu.fx.test node=n1": "bank/rates",
    "bank/audit host=eu.fx.test": "bank/audit",
    "obs/blackbox instance=https://ledger.example.net target=ledger": NOWHERE,
    "job=ledger instance=vm7.example.net:9100": NOWHERE,
    # Proxies' names
    "edge/traefik exported_service=bank-test-rates-8080@kubernetes": "bank-test/rates",
    "edge/traefik service=bank-ledger-admin@kubernetes": "bank/ledger",
    "service=bank-ledger-9ab4060701404e59ffcd@kubernetescrd": "bank/ledger",
    "service=bank-ledger-old-80@kubernetes": NOWHERE,
    "service=old-bank-ledger-80@kubernetes": NOWHERE,
    "backend=bank_svc_portal_http": "bank/portal",
    "edge/traefik exported_service=bank.portal.80": "bank/portal",
    "envoy_cluster_name=httproute/edge/fx/rule/0": "bank/rates",
    "cluster=east cluster_name=outbound|80||ledger.bank.svc.cluster.local": "bank/ledger",
    "namespace=bank deployment=portal dst_service=ledger": "bank/ledger",
    "bank/portal destination_workload_namespace=unknown destination_service=kafka.data.svc": "data/kafka",
    "destination_service=cards.bank.svc": "bank/cards",
    "destination_service=cards.bank.svc destination_workload=cards-v2": "bank/cards-v2",
    "upstream=ledger.bank.81.svc": "bank/ledger",
    "source=bank/portal destination=bank/ledger": "bank/ledger",
    "source_workload=rates source_workload_namespace=bank": "bank/rates",
    # Addresses
    "obs/blackbox instance=10.1.0.2:80": "bank/ledger",
    "node=rabbit@kafka-0.kafka.data": "data/kafka",
    "node=n1 service=ledger": f"{OPERATOR_NAMESPACE}/n1",
    "job=pods instance=10.1.0.2:8080": "bank/ledger",
    "instance=10.96.0.9:80": "bank/cards",
    "job=ledger instance=10.0.0.1:9100": f"{OPERATOR_NAMESPACE}/n1",
    f"pod=audit{POD_SUFFIX}": "bank/audit",
    "node=10.1.0.2": "bank/ledger",
    "edge/traefik node=10.1.0.2:80": "bank/ledger",
    "bank/audit node=10.0.0.1": "bank/audit",
    "node=10.0.0.1": f"{OPERATOR_NAMESPACE}/n1",
    "namespace=bank node=10.9.9.9": "bank/",
    "obs/watcher instance=https://partner.example.net": "obs/",
    "obs/watcher url=https://partner.example.net ? probe_success == 0": "obs/",
    "obs/watcher instance=https://partner.example.net ? up == 0": "obs/watcher",
    "bank/audit url=https://partner.example.net ? rate(client_errors[5m]) > 1": "bank/audit",
    # Names
    "job=portal grpc_service=ledger": "bank/portal",
    "bank/portal exported_instance=ledger": "bank/portal",
    "vhost=ledger": NOWHERE,
    "queue=letters": "bank/portal",
    "data/kafka queue=letters": "data/kafka",
    "data/kafka consumer_name=audit.v2": "bank/audit",
    "slo_service=portal team=ledger": "bank/portal",
    "namespace=bank owner=ledger team=ledger topic=ledger": "bank/",
    "application=rates": NOWHERE,
    "job=bank-test/rates": "bank-test/rates",
    "namespace=bank-test job=ledger": "bank-test/",
    "namespace=bank-test job=blackbox app=ledger": "bank-test/",
    "namespace=bank service=LedgerService": "bank/ledger",
    "obs/otel-collector service_name=LedgerService": "bank/ledger",
    "obs/otel-collector exported_job=finance/portal": "bank/portal",
    "client=portal server=ledger": "bank/ledger",
    "bank/portal backend=ledger grpc_service=audit": "bank/portal",
    '? sum(errors{app="portal",code="500"}) / sum(requests{app="portal"})': "bank/portal",
    '? sum(errors{app="portal"}) / sum(requests{app="ledger"})': NOWHERE,
    '? sum(errors{namespace="bank",pod=~"ledger-.*"})': "bank/ledger",
    '? sum(errors{service=~"bank-portal-.*"})': "bank/portal",
    'job=ledger ? sum by (job) (errors{namespace=~"qa|dev"})': NOWHERE,
    # Exporters and controllers
    "bank/mysqld-exporter ? mysql_up == 0": "bank/accounts-db",
    "bank/mysqld-exporter ? up == 0": "bank/mysqld-exporter",
    "obs/clickhouse-exporter": "data/clickhouse",
    "bank/redis-exporter": "bank/",
    "bank/statement-exporter": "bank/statement-exporter",
    "data/kafka-exporter consumergroup=audit.v2": "bank/audit",
    "data/kafka-exporter consumergroup=partner": "data/",
    "edge/issuer namespace=bank name=some-certificate": "bank/",
    "edge/issuer exported_namespace=bank scaledObject=audit": "bank/audit",
    "edge/issuer dest_namespace=bank name=portal dest_server=https://kubernetes.default.svc": "bank/portal",
    "edge/issuer dest_namespace=bank name=portal dest_server=https://192.0.2.1": "bank/",
    # Labels that only look like Kubernetes'
    "bank/audit exported_namespace=payroll": "bank/audit",
    "bank/audit exported_namespace=default": "bank/audit",
    "bank/audit namespace=payroll": "bank/audit",
    "namespace=payroll job=ledger": NOWHERE,
    "namespace=payroll deployment=ledger": NOWHERE,
    "edge/traefik exported_namespace=payroll exported_service=ledger": NOWHERE,
    "data/clickhouse cluster=events": "data/",
    "cluster=events": NOWHERE,
}


@pytest.mark.parametrize(("text", "expected"), CASES.items())
async def test_target(site, text, expected):
    await site.send(build_alert(text))
    assert site.list_targets() == [expected]


async def test_no_mix_of_labels_is_lost_and_another_clusters_never_gets_a_target(site):
    rng, words = random.Random(0), [word for text in CASES for word in text.partition("? ")[0].split()]
    words = [word for word in words if not word.startswith("cluster")] + ["instance=[::", "job=*/", "host=a,b=c"]
    for number in range(150):
        text = " ".join(rng.sample(words, rng.randint(1, 4)))
        site.clock.advance(20)
        receipt = await site.send(build_alert(text, 2 * number), build_alert(f"{text} cluster=x", 2 * number + 1))
        assert "cluster" not in receipt.alerts[0][0].labels, text
        for incident in site.incidents():
            if (target := incident.spec.target_ref) is not None:
                assert not any("cluster" in stored.labels for stored in incident.spec.alerts), text
                assert (target.namespace or OPERATOR_NAMESPACE) == incident.metadata.namespace, text
            site.api.delete(kinds.INCIDENT, incident.metadata.namespace, incident.metadata.name)


@pytest.mark.parametrize(
    "text", ["namespace=bank deployment=ledger", "namespace=bank pod=ledger-0", "job=kubelet", "? node_load1 > 9"]
)
async def test_another_clusters_alert_is_ignored_on_evidence(site, text):
    assert [reason for _, reason in (await site.send(build_alert(f"cluster=west {text}"))).ignored] == ["OtherCluster"]


async def test_a_watchdog_identifies_its_cluster_and_every_ignored_alert_is_logged(site):
    await site.send(build_alert("alertname=Watchdog cluster=west"))
    with structlog.testing.capture_logs() as logs:
        await site.send(*(build_alert("cluster=west job=ledger", number) for number in range(70)))
    assert not site.incidents()
    assert len({name for line in logs for name in line["alerts"]}) == 70


async def test_the_resolution_is_recorded_and_a_sender_cannot_set_it(site):
    forged = {"annotations": {RESOLVED_TARGET: "Deployment/bank/audit"}}
    await site.send(build_alert("host=eu.fx.test") | forged, build_alert("namespace=bank deployment=rates", 1) | forged)
    (incident,) = site.incidents()
    assert "Deployment/rates: label host" in incident.spec.description
    assert [str(get_alert_candidates(a).refs[0]) for a in incident.spec.alerts] == ["Deployment/bank/rates"] * 2


async def test_an_alert_stays_in_its_incident_after_another_pod_takes_its_address(site):
    text = f"instance={IPS['bank/ledger']}:80"
    await site.send(build_alert(text))
    site.clock.advance(3600)
    site.put(kinds.POD, f"bank/ledger{POD_SUFFIX}")
    site.put(kinds.POD, f"bank/audit{POD_SUFFIX}", status={"podIP": IPS["bank/ledger"]})
    site.restart()
    receipt = await site.send(build_alert(text, resolved=True), build_alert(text, 1))
    assert receipt.alerts[0][1].outcome == "Resolved"
    assert site.list_targets() == ["bank/ledger", NOWHERE]


async def test_the_sender_needs_permission_in_the_resolved_namespace(site):
    site.restart(Reviews(am=["obs"]))
    await site.send(build_alert("namespace=obs host=eu.fx.test"))
    assert site.list_targets() == ["obs/"]
    with pytest.raises(HttpRefusal) as refusal:
        await site.send(build_alert("job=ledger"))
    assert "bank" not in str(refusal.value)
    site.restart(Reviews(am=["bank"]))
    await site.send(build_alert("job=ledger"))
    assert "bank/ledger" in site.list_targets()


@pytest.mark.parametrize("limit", ["size", "permission"])
async def test_without_a_cluster_index_only_the_alerts_namespace_is_searched(site, monkeypatch, limit):
    if limit == "size":
        monkeypatch.setattr(directory, "MAX_INDEXED_OBJECTS", 25)
    else:
        is_cluster_wide = lambda call: call.verb == "list" and not call.namespace  # noqa: E731
        site.faults.add(Fault(matches=is_cluster_wide, error=lambda: errors.Forbidden("no"), times=None))
    await site.send(build_alert("namespace=bank ingress=main path=/"), build_alert("job=ledger", 1))
    assert site.list_targets() == ["bank/portal", NOWHERE]


async def test_an_unavailable_custom_resource_blocks_no_alert(site):
    site.faults.inject(lambda: errors.Unavailable("webhook"), resource=kinds.HTTP_ROUTE.resource, times=None)
    await site.send(build_alert("job=ledger"))
    assert site.list_targets() == ["bank/ledger"]


async def test_a_storm_shares_one_index_and_limits_pod_lookups(site):
    await site.send(*(build_alert(f"job=ledger instance=10.9.0.{number}:80", number) for number in range(200)))
    assert (site.list_targets(), site.accounted()) == (["bank/ledger"], 200)
    assert len(site.audit.entries) < 60
