"""Names that do not resolve: told from Services that are slow, and one cause however many suffer from it."""

from copy import deepcopy
from dataclasses import replace

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._facts.logs.addresses import parse_error_addresses
from incident_commander._facts.logs.matcher import strip_quoted_text
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import (
    NOW,
    container,
    crash_looping,
    deployment,
    evidence,
    incident,
    log,
    pod,
    replica_set,
    running,
    template,
    told,
)
from tests.unit.agents.diagnosis.shop import shop, tier

TIMEOUT = (
    'ERROR Post "http://orders:8080/v1": dial tcp: lookup orders on 10.96.0.10:53: '
    "read udp 10.244.1.7:40211->10.96.0.10:53: i/o timeout"
)
MISBEHAVING = "ERROR dial tcp: lookup orders on 10.96.0.10:53: server misbehaving"


@pytest.mark.parametrize("line", [TIMEOUT, MISBEHAVING])
def test_what_several_cannot_resolve_has_one_cause(line: str) -> None:
    made = shop()
    made.logs += [log(made.pods[who], *[line] * 4, container=who) for who in ("web", "db")]
    found = made.diagnose()
    confident = [h.cause for h in found.hypotheses if h.confidence >= CONFIDENCE_THRESHOLD]
    assert confident == [Cause.DNS_RESOLUTION_FAILURE], told(found)
    assert str(found.hypotheses[0].object) == "Service/kube-system/kube-dns"


@pytest.mark.parametrize(("why", "unknown"), [("db", True), ("Connection refused (Connection refused)", False)])
def test_a_driver_that_repeats_the_name_behind_the_address_did_not_resolve_it(why: str, unknown: bool) -> None:
    address = "host:address=(host=db)(port=3306)(type=primary)"
    made = shop()
    made.logs.append(log(made.pods["orders"], *[f"Socket fail to connect to {address}. {why}"] * 4, container="orders"))
    found = made.diagnose()
    assert any(h.cause is Cause.DNS_RESOLUTION_FAILURE for h in found.hypotheses) is unknown, told(found)


def test_nobody_finds_anything_while_the_clusters_dns_does_not_start() -> None:
    made = shop()
    made.add("coredns", tier("coredns", "registry.k8s.io/coredns/coredns:v1.12.0", 53), 53, dnsPolicy="Default")
    for obj in (made.deployments["coredns"], made.pods["coredns"]):
        obj["metadata"]["namespace"] = "kube-system"
    made.pods["coredns"]["metadata"]["ownerReferences"][0]["controller"] = True
    made.restarts("coredns")
    last = "[FATAL] plugin/forward: no nameservers found"
    said = log(made.pods["coredns"], last, container="coredns", previous=True)
    made.logs.append(replace(said, namespace="kube-system"))
    gone = "ERROR dial tcp: lookup ledger.bank.svc.cluster.local on 10.96.0.10:53: read udp: i/o timeout"
    made.logs.append(log(made.pods["web"], *[gone] * 4, container="web"))
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.DNS_RESOLUTION_FAILURE, "Deployment/kube-system/coredns"), told(found)
    assert "cannot resolve ledger:" in top.summary
    assert "no nameservers found" in top.summary


def test_dns_that_runs_and_says_why_it_knows_no_services_is_the_cause() -> None:
    made = shop()
    made.add("coredns", tier("coredns", "registry.k8s.io/coredns/coredns:v1.12.0", 53), 53, dnsPolicy="Default")
    for obj in (made.deployments["coredns"], made.pods["coredns"]):
        obj["metadata"]["namespace"] = "kube-system"
    said = log(made.pods["coredns"], *['[INFO] plugin/ready: Still waiting on: "kubernetes"'] * 9, container="coredns")
    made.logs += [
        replace(said, namespace="kube-system"),
        log(made.pods["web"], *["ERROR dial tcp: lookup orders on 10.96.0.10:53: no such host"] * 4, container="web"),
    ]
    found = made.diagnose()
    top = found.hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.DNS_RESOLUTION_FAILURE, "Deployment/kube-system/coredns"), told(found)
    assert "cannot load Services from the API server" in top.facts["remedy"]


def test_the_questions_of_others_that_the_clusters_dns_logs_are_not_its_own() -> None:
    made = shop()
    made.add("coredns", tier("coredns", "registry.k8s.io/coredns/coredns:v1.12.0", 53), 53, dnsPolicy="Default")
    for obj in (made.deployments["coredns"], made.pods["coredns"]):
        obj["metadata"]["namespace"] = "kube-system"
    client = made.pods["web"]["status"]["podIP"]
    asked = f'[INFO] {client}:57393 - 14726 "A IN pay.example.com. udp 60 false 512" NXDOMAIN qr,aa,rd 150 0.0003s'
    said = log(made.pods["coredns"], *[asked] * 6, container="coredns")
    made.logs.append(replace(said, namespace="kube-system"))
    found = made.diagnose()
    assert Cause.DNS_RESOLUTION_FAILURE not in {h.cause for h in found.hypotheses}, told(found)


def test_a_lookup_that_times_out_is_no_slow_service() -> None:
    made = shop()
    made.logs.append(log(made.pods["web"], *[TIMEOUT] * 4, container="web"))
    found = made.diagnose()
    assert found.hypotheses[0].cause is Cause.DNS_RESOLUTION_FAILURE, told(found)
    assert Cause.DEPENDENCY_SLOW not in {h.cause for h in found.hypotheses}


def test_the_delay_of_name_resolution_is_told_with_every_late_answer() -> None:
    made = shop()
    late = (
        "ERROR io.grpc.StatusRuntimeException: DEADLINE_EXCEEDED: deadline exceeded after 1.99s. Name resolution delay "
        "0.000000000 seconds. [closed=[], open=[[buffered_nanos=873577721, remote_addr=orders/10.96.0.2:8080]]]"
    )
    made.logs += [log(made.pods[who], *[late] * 4, container=who) for who in ("web", "db")]
    found = made.diagnose()
    assert Cause.DNS_RESOLUTION_FAILURE not in {h.cause for h in found.hypotheses}, told(found)
    assert found.hypotheses[0].cause is Cause.DEPENDENCY_SLOW, told(found)


@pytest.mark.parametrize("policy", ["ClusterFirst", "ClusterFirstWithHostNet"])
def test_on_the_nodes_network_a_pod_asks_the_nodes_resolver_unless_told_otherwise(policy: str) -> None:
    """It may have been quiet since it asked last."""
    made = shop()
    made.pods["web"]["spec"] |= {"hostNetwork": True, "dnsPolicy": policy}
    lost = ["2026-03-03T11:40:00Z ERROR dial tcp: lookup orders on 192.168.1.1:53: no such host"] * 4
    quiet = [f"2026-03-03T11:{n}:00Z INFO served / in 3 ms" for n in range(41, 60)]
    made.logs.append(log(made.pods["web"], "2026-03-03T11:30:00Z INFO up", *lost, *quiet, container="web"))
    found = made.diagnose()
    blamed = [
        h for h in found.hypotheses if h.cause is Cause.DNS_RESOLUTION_FAILURE and h.confidence >= CONFIDENCE_THRESHOLD
    ]
    assert bool(blamed) is (policy == "ClusterFirst"), told(found)


@pytest.mark.parametrize(("policy", "way_back"), [("ClusterFirst", "1"), ("Default", None)])
def test_a_release_is_taken_back_for_names_only_if_it_asks_elsewhere(policy: str, way_back: str | None) -> None:
    """Else it brought another image, and asked the node's name servers before."""
    image = "registry.example.com/shop/web:1.3.0"
    web = deployment(revision=2, ready=2, template=template("web", dnsPolicy="Default"))
    before = template("web", container(image=image), dnsPolicy=policy)
    old = replica_set(web, "5f5b5f5b5f", revision=1, template=before)
    new = replica_set(web, "6d4b75cb6d", revision=2, replicas=1, ready=0, age=400)
    sick = pod(new, "abcde", running("web", ready=False), age=400)
    found = diagnose(evidence(web, old, new, pod(old, "a"), pod(old, "b"), sick), incident(), NOW)
    lost = next(h for h in found.hypotheses if h.cause is Cause.DNS_RESOLUTION_FAILURE)
    assert lost.facts.get("servedRevision") == way_back, told(found)


class TestQuotations:
    """What users write is no complaint of the program that logs it."""

    @pytest.mark.parametrize(
        "line",
        [
            '2026-09-14T10:00:00Z INFO chat message: "UnknownHostException: ordes"',
            '2026-09-14T10:00:00Z INFO ticket created id=5 subject="dial tcp: lookup ordes: no such host"',
        ],
    )
    def test_at_info_they_say_nothing_about_the_program(self, line: str) -> None:
        made = shop()
        made.logs.append(log(made.pods["web"], *[line] * 4, container="web"))
        found = made.diagnose()
        assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)

    def test_nor_about_a_store(self) -> None:
        made = shop()
        line = 'INFO ticket created id=5 subject="ERROR 1040 (HY000): Too many connections to db"'
        made.logs.append(log(made.pods["web"], *[line] * 4, container="web"))
        assert Cause.DATABASE_CONNECTIONS_EXHAUSTED not in {h.cause for h in made.diagnose().hypotheses}

    @pytest.mark.parametrize(
        "line",
        [
            'level=info msg="dial tcp: lookup orders: no such host"',
            '{"level":"info","msg":"dial tcp: lookup orders: no such host"}',
            'INFO retrying after Post "http://orders:8080/v1": connection refused',
            'ERROR failed: "dial tcp: lookup orders: no such host"',
        ],
    )
    def test_but_a_programs_own_message_counts_at_any_level(self, line: str) -> None:
        assert [a.host for a in parse_error_addresses(line)] == ["orders"]

    def test_only_quotations_are_left_out(self) -> None:
        assert strip_quoted_text('INFO said "too many clients" twice').split() == ["INFO", "said", "twice"]


class TestSearchDomains:
    """A name with few dots is tried with every search domain of the cluster first."""

    @pytest.mark.parametrize(
        "line",
        [
            "dial tcp: lookup api.paygate.example.shop.svc.cluster.local on 10.96.0.10:53: read udp "
            "10.244.1.7:40211->10.96.0.10:53: i/o timeout",
            "Error: getaddrinfo EAI_AGAIN api.paygate.example.shop.svc.cluster.local",
            "java.net.UnknownHostException: api.paygate.example.shop.svc.cluster.local",
        ],
    )
    def test_outside_names_with_one_behind_them_are_told(self, line: str) -> None:
        made = shop()
        made.logs.append(log(made.pods["web"], *[line] * 4, container="web"))
        top = made.diagnose().hypotheses[0]
        assert (top.cause, top.facts["reason"]) == (Cause.DNS_RESOLUTION_FAILURE, "SearchDomains")

    @pytest.mark.parametrize(
        "line",
        [
            "dial tcp: lookup orders.shop.svc.cluster.local on 10.96.0.10:53: i/o timeout",
            "INFO resolved api.paygate.example.shop.svc.cluster.local in 2 ms",
        ],
    )
    def test_names_of_services_and_lookups_that_work_are_not(self, line: str) -> None:
        made = shop()
        made.logs.append(log(made.pods["web"], *[line] * 4, container="web"))
        found = made.diagnose().hypotheses
        assert "SearchDomains" not in {h.facts.get("reason") for h in found if h.confidence >= CONFIDENCE_THRESHOLD}


def test_the_clusters_own_dns_asks_another_resolver_by_its_nature() -> None:
    made = shop()
    made.add("coredns", tier("coredns", "registry.k8s.io/coredns/coredns:v1.12.0", 53), 53, dnsPolicy="Default")
    for part in (made.deployments["coredns"]["spec"]["template"], made.pods["coredns"]):
        part["metadata"]["labels"]["k8s-app"] = "kube-dns"
    made.restarts("coredns")
    found = made.diagnose()
    assert all(h.cause is not Cause.DNS_RESOLUTION_FAILURE for h in found.hypotheses), told(found)


def test_a_service_of_another_namespace_that_was_renamed_is_found_by_who_is_behind_it() -> None:
    made = shop()
    renamed = made.services["db"]
    renamed["metadata"]["name"] = "db-main"
    for obj in (
        made.deployments["db"],
        made.pods["db"],
        renamed,
        *(o for o in made.more if "db" in str(o["metadata"])),
    ):
        obj["metadata"]["namespace"] = "stores"
    gone = "ERROR dial tcp: lookup db.stores.svc on 10.96.0.10:53: no such host"
    made.logs.append(log(made.pods["orders"], *[gone] * 6, container="orders"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.DNS_RESOLUTION_FAILURE, "Service/stores/db-main")
    assert "db-main selects that workload" in top.summary
    assert "db-main" in top.facts["remedy"]


def test_the_clusters_dns_that_may_not_read_services_is_why_programs_end() -> None:
    made = shop()
    made.add("coredns", tier("coredns", "registry.k8s.io/coredns/coredns:v1.12.0", 53), 53)
    made.deployments["coredns"]["spec"]["template"]["metadata"]["labels"]["k8s-app"] = "kube-dns"
    refused = (
        "E0319 07:06:00.1 1 reflector.go:158] failed to list *v1.EndpointSlice: endpointslices.discovery.k8s.io is "
        'forbidden: User "system:serviceaccount:shop:default" cannot list resource "endpointslices" in API group '
        '"discovery.k8s.io" at the cluster scope'
    )
    made.logs.append(log(made.pods["coredns"], *[refused] * 5, container="coredns"))
    made.restarts("orders", lastState={"terminated": {"exitCode": 1, "reason": "Error"}})
    lost = "Error: getaddrinfo EAI_AGAIN db.shop.svc.cluster.local"
    made.logs.append(log(made.pods["orders"], lost, container="orders", previous=True))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.RBAC_FORBIDDEN, "Deployment/shop/coredns")
    assert "impact: Deployment/shop/orders cannot resolve db" in top.summary


def test_a_line_break_at_the_end_of_a_name_is_told() -> None:
    for end, told_ in (("\\n", True), ("\\n    at GetAddrInfoReqWrap", False)):
        made = shop()
        line = f'{{"level":50,"err":{{"message":"getaddrinfo ENOTFOUND db{end}"}}}}'
        made.logs.append(log(made.pods["orders"], *[line] * 5, container="orders"))
        assert ("line break" in made.diagnose().hypotheses[0].summary) is told_


def test_a_headless_service_has_no_address_while_none_of_its_pods_is_ready() -> None:
    made = shop()
    made.services["db"]["spec"]["clusterIP"] = "None"
    made.restarts("db")
    made.pods["db"]["status"]["containerStatuses"] = [crash_looping("db")]
    for who in ("web", "orders"):
        made.logs.append(log(made.pods[who], *["ERROR getaddrinfo ENOTFOUND db"] * 5, container=who))
    found = made.diagnose()
    assert str(found.hypotheses[0].object) == "Deployment/shop/db", told(found)


def test_a_ready_pod_that_fails_at_its_work_since_it_was_given_another_resolver_is_told_so() -> None:
    made = shop()
    own = {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["192.0.2.53"]}}
    owner, orders = made.deployments["orders"], made.pods["orders"]
    before = deepcopy(owner["spec"]["template"])
    owner["spec"]["template"]["spec"] |= own
    orders["spec"] |= own
    made.more = [o for o in made.more if not o["metadata"]["name"].startswith("orders-")]
    made.more.append(replica_set(owner, "6d4b75cb6d", replicas=1, ready=1, revision=2, age=900))
    made.more.append(replica_set(owner, "5c9d8f7b66", replicas=0, ready=0, template=before))
    made.logs.append(log(orders, *['"GET /orders HTTP/1.1" 500 12'] * 20, container="orders"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, "dnsPolicy is None" in top.summary) == (Cause.DNS_RESOLUTION_FAILURE, True)
