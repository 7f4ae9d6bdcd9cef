"""Objects that are well each by itself, and contradict each other: who feels it, and what is to be changed."""

from typing import Any

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import (
    NOW,
    ago,
    crash_looping,
    deployment,
    event,
    evidence,
    incident,
    log,
    merged,
    meta,
    node,
    pod,
    replica_set,
    running,
    template,
)
from tests.unit.agents.diagnosis.shop import Shop, shop, tier


def first(made: Shop, **more: Any) -> Hypothesis:
    return made.diagnose(**more).hypotheses[0]


class TestSelectors:
    def with_worker(self, *ports: int) -> Shop:
        """A worker with the label that the Service of orders asks for."""
        made = shop()
        made.add("worker", tier("worker", "registry.example.com/orders:2", 1), 9090, on="node-a")
        declared = [{"containerPort": port} for port in ports]
        made.pods["worker"]["spec"]["containers"][0]["ports"] = declared
        made.pods["worker"]["metadata"]["labels"] = {"app": "orders", "role": "worker"}
        made.pods["orders"]["metadata"]["labels"] = {"app": "orders", "role": "api"}
        return made

    def test_pods_that_refuse_their_share_are_named_with_the_label_that_leaves_them_out(self) -> None:
        made = self.with_worker()
        address = made.pods["worker"]["status"]["podIP"]
        made.logs = [log(made.pods["web"], f'GET /orders 502 "http://{address}:8080" 0ms', container="web")]
        top = first(made)
        assert (top.cause, top.object.name if top.object else "") == (Cause.SERVICE_WRONG_PORT, "orders")
        assert "role=api" in top.facts["remedy"]

    def test_pods_that_listen_there_as_well_are_meant(self) -> None:
        assert first(self.with_worker(8080)).cause is Cause.UNKNOWN


def scaled_back(*downs: int) -> list[Object]:
    web = deployment(replicas=3)
    web["metadata"]["labels"] = {"kustomize.toolkit.fluxcd.io/name": "apps"}
    hpa: Object = {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": meta("web"),
        "spec": {"maxReplicas": 9, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}},
    }
    owner = replica_set(web, "aaa", replicas=3, ready=3)
    told = [
        event(hpa, "SuccessfulRescale", "New size: 9; reason: cpu above target", kind="Normal"),
        event(web, "ScalingReplicaSet", "Scaled up replica set web-aaa from 3 to 9", kind="Normal"),
        *(
            event(web, "ScalingReplicaSet", f"Scaled down replica set web-aaa from 9 to {n}", kind="Normal")
            for n in downs
        ),
    ]
    return [web, owner, *(pod(owner, n) for n in "abc"), hpa, node(), *told]


def test_an_autoscaler_whose_work_is_undone_is_told_by_whom() -> None:
    top = diagnose(evidence(None, *scaled_back(3)), incident(), NOW).hypotheses[0]
    assert (top.cause, top.facts["reason"]) == (Cause.HPA_CANNOT_SCALE, "ReplicasContested")
    assert "Flux" in top.summary
    assert "Remove spec.replicas from the manifest" in top.facts["remedy"]


def test_an_autoscaler_that_scales_down_itself_is_well() -> None:
    made = scaled_back(3)
    made.append(event(made[5], "SuccessfulRescale", "New size: 3; reason: All metrics below target", kind="Normal"))
    assert diagnose(evidence(None, *made), incident(), NOW).hypotheses[0].cause is Cause.UNKNOWN


class TestConfiguration:
    def changed(self, host: str, *, minutes: int) -> Shop:
        """orders reads the address of a provider from a file that is mounted with subPath."""
        made = shop()
        spec = made.pods["orders"]["spec"]
        spec["volumes"] = [{"name": "settings", "configMap": {"name": "providers"}}]
        spec["containers"][0]["volumeMounts"] = [{"name": "settings", "mountPath": "/etc/p.yaml", "subPath": "p.yaml"}]
        edit = {"manager": "kubectl-edit", "time": ago(minutes=minutes)}
        made.more.append(
            {
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": meta("providers", age=90000, managedFields=[edit]),
                "data": {"p.yaml": "url: https://new.rates.example.org/v2"},
            }
        )
        said = [f"ERROR provider https://{host}/v1 answered 410 Gone"] * 12
        made.logs = [log(made.pods["orders"], *said, container="orders")]
        return made

    def test_pods_that_have_not_read_a_change_are_to_be_restarted(self) -> None:
        top = first(self.changed("old.rates.example.org", minutes=30))
        assert top.cause is Cause.CONFIGURATION_CHANGED
        assert "kubectl rollout restart deployment/orders" in top.facts["remedy"]

    def test_pods_that_started_after_it_are_not(self) -> None:
        found = self.changed("old.rates.example.org", minutes=300).diagnose()
        assert Cause.CONFIGURATION_CHANGED not in {h.cause for h in found.hypotheses}


def route(**status: Any) -> Object:
    backend = {"name": "meters", "namespace": "metering", "port": 8080}
    return {
        "apiVersion": "gateway.networking.k8s.io/v1",
        "kind": "HTTPRoute",
        "metadata": meta("api", generation=2),
        "spec": {"rules": [{"backendRefs": [backend]}]},
        "status": status,
    }


def grant(namespace: str) -> Object:
    source = {"group": "gateway.networking.k8s.io", "kind": "HTTPRoute", "namespace": namespace}
    return {
        "apiVersion": "gateway.networking.k8s.io/v1beta1",
        "kind": "ReferenceGrant",
        "metadata": {**meta("to-meters"), "namespace": "metering"},
        "spec": {"from": [source], "to": [{"group": "", "kind": "Service"}]},
    }


class TestRoutes:
    def test_a_grant_for_another_namespace_is_to_be_extended(self) -> None:
        made = shop()
        made.more += [route(), grant("platform")]
        top = first(made)
        assert top.cause is Cause.GATEWAY_MISROUTED
        assert top.facts["remedy"] == "Add namespace shop to spec.from of ReferenceGrant to-meters in metering."

    def test_a_grant_for_its_own_namespace_is_enough(self) -> None:
        made = shop()
        made.more += [route(), grant("shop")]
        assert first(made).cause is Cause.UNKNOWN

    @pytest.mark.parametrize(
        ("reason", "remedy"),
        [("NotAllowedByListeners", "allowedRoutes"), ("NoMatchingListenerHostname", "hostnames"), ("Pending", "")],
    )
    def test_what_a_gateway_refuses_has_its_remedy(self, reason: str, remedy: str) -> None:
        condition = {"type": "Accepted", "status": "False", "reason": reason, "message": "not accepted"}
        made = shop()
        made.more.append(route(parents=[{"parentRef": {"name": "public"}, "conditions": [condition]}]))
        top = first(made)
        assert (top.cause is Cause.GATEWAY_MISROUTED) is bool(remedy)
        assert remedy in top.facts.get("remedy", "")


def policy(*to: Any) -> Object:
    """Names may be asked for there, and every pod here may be called."""
    rules = [{"to": list(to), "ports": [{"port": 53, "protocol": "UDP"}]}, {"to": [{"podSelector": {}}]}]
    spec = {"podSelector": {}, "policyTypes": ["Egress"], "egress": rules}
    return {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": meta("strict"), "spec": spec}


DNS_PODS = {"namespaceSelector": {}, "podSelector": {"matchLabels": {"k8s-app": "kube-dns"}}}


class TestPolicies:
    def unresolved(self) -> Shop:
        """Nodes have a cache of names, on their own network."""
        made = shop()
        made.logs = [log(made.pods["web"], *["getaddrinfo EAI_AGAIN orders"] * 6, container="web")]
        cache = tier("cache", "registry.k8s.io/dns/k8s-dns-node-cache:1.26.4", 53)
        cache["args"] = ["-localip", "169.254.25.10"]
        daemons = merged(deployment("dns"), {"kind": "DaemonSet", "spec": {"template": template("dns", cache)}})
        daemons["spec"]["template"]["spec"]["hostNetwork"] = True
        made.more += [daemons, pod(daemons, "x", running("cache"))]
        return made

    def test_a_cache_on_the_node_needs_a_rule_with_its_address(self) -> None:
        made = self.unresolved()
        made.more.append(policy(DNS_PODS))
        top = first(made)
        assert top.cause is Cause.NETWORK_POLICY_BLOCKS
        assert "169.254.25.10/32" in top.facts["remedy"]

    def test_a_policy_with_that_rule_is_not_blamed(self) -> None:
        made = self.unresolved()
        made.more.append(policy(DNS_PODS, {"ipBlock": {"cidr": "169.254.0.0/16"}}))
        assert Cause.NETWORK_POLICY_BLOCKS not in {h.cause for h in made.diagnose().hypotheses}

    def test_the_api_server_is_no_pod_that_a_selector_could_mean(self) -> None:
        said = ["ERROR Get https://10.32.0.1:443/api/v1/pods: dial tcp 10.32.0.1:443: i/o timeout"] * 6
        made = shop()
        made.logs = [log(made.pods["web"], *said, container="web")]
        made.more.append(policy(DNS_PODS))
        top = first(made)
        assert (top.cause, top.facts["dependency"]) == (Cause.NETWORK_POLICY_BLOCKS, "the API server")

    @pytest.mark.parametrize("blamed", [True, False], ids=["closed", "open"])
    def test_a_controller_that_ends_with_empty_caches_may_be_kept_from_the_api_server(self, blamed):
        made, rules = shop(), policy(DNS_PODS)
        if not blamed:
            rules["spec"]["egress"].append({"ports": [{"port": 6443}]})
        made.pods["web"]["status"]["containerStatuses"] = [crash_looping("web")]
        made.pods["web"]["status"]["conditions"][1]["status"] = "False"
        said = "ERROR failed to wait for route caches to sync: timed out waiting for cache to be synced"
        made.logs = [log(made.pods["web"], "INFO starting", said, container="web", previous=True)]
        made.more.append(rules)
        assert (first(made).cause is Cause.NETWORK_POLICY_BLOCKS) is blamed


class TestBudgets:
    def budget(self, **spec: Any) -> Object:
        status = {"disruptionsAllowed": 0, "expectedPods": 1, "currentHealthy": 1, "desiredHealthy": 1}
        return {
            "apiVersion": "policy/v1",
            "kind": "PodDisruptionBudget",
            "metadata": meta("db"),
            "spec": {"selector": {"matchLabels": {"app": "db"}}, **spec},
            "status": status,
        }

    @pytest.mark.parametrize(("spec", "words"), [({"minAvailable": 1}, "to 2"), ({"maxUnavailable": 0}, "to 1")])
    def test_one_that_never_lets_a_pod_go_is_to_be_loosened(self, spec: dict[str, Any], words: str) -> None:
        made = shop()
        made.nodes[0]["spec"]["unschedulable"] = True
        made.more.append(self.budget(**spec))
        top = first(made)
        assert top.cause is Cause.DISRUPTION_BLOCKED
        assert words in top.facts["remedy"]

    def test_what_kubectl_drain_printed_names_the_pod(self) -> None:
        name = "db-6d4b75cb6d-abcde"
        said = (
            f'error when evicting pods/"{name}" -n "shop" (will retry after 5s): Cannot evict pod as it would violate '
        )
        made = shop()
        made.more.append(self.budget(minAvailable=1))
        top = first(made, notes=[Note("drain", (said + "the pod's disruption budget.",))])
        assert top.cause is Cause.DISRUPTION_BLOCKED
        assert top.confidence >= CONFIDENCE_THRESHOLD


REFUSED = "ERROR dial tcp orders:{port}: connect: connection refused (http://orders:{port}/)"


class TestServices:
    def called(self, port: int, **spec: Any) -> Shop:
        made = shop()
        made.services["orders"]["spec"] |= spec
        made.logs = [log(made.pods["web"], *[REFUSED.format(port=port)] * 6, container="web")]
        return made

    def test_a_headless_one_translates_no_ports(self) -> None:
        port = {"port": 80, "targetPort": 8080}
        top = first(self.called(80, clusterIP="None", ports=[port]))
        assert top.cause is Cause.SERVICE_WRONG_PORT
        assert "Call port 8080 of orders" in top.facts["remedy"]

    def test_one_that_answers_on_its_own_node_only_does_not_answer_callers_elsewhere(self) -> None:
        top = first(self.called(8080, internalTrafficPolicy="Local"))
        assert (top.cause, "internalTrafficPolicy: Cluster" in top.facts["remedy"]) == (Cause.SERVICE_WRONG_PORT, True)

    def test_an_address_is_no_external_name(self) -> None:
        top = first(self.called(8080, type="ExternalName", externalName="10.20.0.7", selector={}))
        assert (top.cause, "EndpointSlice" in top.facts["remedy"]) == (Cause.SERVICE_WRONG_PORT, True)


class TestEntrances:
    def ingress(self, name: str, *, age: float = 3600) -> Object:
        spec = {"ingressClassName": name, "rules": []}
        metadata = meta("web", age=age)
        return {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "Ingress",
            "metadata": metadata,
            "spec": spec,
            "status": {},
        }

    def class_(self) -> Object:
        metadata = {"name": "nginx", "uid": "c", "creationTimestamp": ago(days=9)}
        spec = {"controller": "k8s.io/ingress-nginx"}
        return {"apiVersion": "networking.k8s.io/v1", "kind": "IngressClass", "metadata": metadata, "spec": spec}

    def test_a_new_ingress_of_a_class_that_does_not_exist_is_served_by_nobody(self) -> None:
        made = shop()
        made.more += [self.ingress("ngnix"), self.class_()]
        top = first(made)
        assert (top.cause, "nginx" in top.facts["remedy"]) == (Cause.GATEWAY_MISROUTED, True)

    def test_an_old_one_is_missed_by_nobody(self) -> None:
        made = shop()
        made.more += [self.ingress("ngnix", age=90 * 86400), self.class_()]
        assert first(made).cause is Cause.UNKNOWN

    def test_what_its_controller_cannot_do_for_a_service_is_quoted_with_the_remedy(self) -> None:
        made = shop()
        made.services["web"]["spec"]["type"] = "LoadBalancer"
        said = "Error syncing load balancer: failed to ensure load balancer: could not find any suitable subnets"
        made.more.append(event(made.services["web"], "SyncLoadBalancerFailed", said))
        top = first(made)
        assert (top.cause, "kubernetes.io/role/elb=1" in top.facts["remedy"]) == (Cause.GATEWAY_MISROUTED, True)


def test_a_policy_that_names_the_port_of_the_service_is_to_name_that_of_the_pods() -> None:
    made = shop()
    made.services["orders"]["spec"]["ports"] = [{"port": 80, "targetPort": 8080}]
    made.logs = [log(made.pods["web"], *['Get "http://orders:80/": i/o timeout'] * 6, container="web")]
    rules = [{"to": [{"podSelector": {}}], "ports": [{"port": 80}]}]
    spec = {"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"], "egress": rules}
    made.more.append({**policy(), "spec": spec})
    top = first(made)
    assert (top.cause, "port 8080 instead of 80" in top.facts["remedy"]) == (Cause.NETWORK_POLICY_BLOCKS, True)


class TestHealthChecks:
    def checked(self, path: str, status: int) -> Shop:
        """A load balancer asks orders by a path of its own."""
        made = shop()
        made.services["orders"]["metadata"]["annotations"] = {"alb.ingress.kubernetes.io/healthcheck-path": path}
        container = made.pods["orders"]["spec"]["containers"][0]
        container["readinessProbe"] = {"httpGet": {"path": "/ready", "port": 8080}}
        said = f'10.0.0.9 - "GET {path} HTTP/1.1" {status} 9 "-" "ELB-HealthChecker/2.0"'
        made.logs = [log(made.pods["orders"], *[said] * 5, container="orders")]
        return made

    def test_one_that_asks_for_what_is_not_there_is_to_ask_what_the_probe_asks(self) -> None:
        top = first(self.checked("/status", 404))
        assert (top.cause, top.facts["expected"]) == (Cause.GATEWAY_MISROUTED, "/ready")

    def test_one_that_is_answered_is_right(self) -> None:
        assert first(self.checked("/status", 200)).cause is Cause.UNKNOWN


def test_a_wildcard_record_in_the_domain_of_the_nodes_answers_for_hosts_outside() -> None:
    made = shop()
    made.nodes[0]["metadata"]["name"] = "node1.lab.example.net"
    said = "x509: certificate is valid for *.lab.example.net, not api.pay.example.com"
    made.logs = [log(made.pods["web"], *[f'Post "https://api.pay.example.com/": {said}'] * 4, container="web")]
    top = first(made)
    assert (top.cause, "ndots" in top.facts["remedy"]) == (Cause.TLS_CERTIFICATE_INVALID, True)


def test_a_full_etcd_is_told_with_what_fills_it() -> None:
    lines = (
        "error: failed to patch: etcdserver: mvcc: database space exceeded",
        'apiserver_storage_objects{resource="reports.example.io"} 341877',
    )
    top = first(shop(), notes=[Note("pasted", lines)])
    assert top.cause is Cause.CONTROL_PLANE_DOWN
    assert "reports.example.io (341877)" in top.summary
    assert "etcdctl alarm disarm" in top.facts["remedy"]


def test_two_autoscalers_that_follow_the_same_figure_are_told_apart() -> None:
    made = shop()
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    cpu = [{"type": "Resource", "resource": {"name": "cpu"}}]
    hpa = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": meta("web")}
    vpa = {"apiVersion": "autoscaling.k8s.io/v1", "kind": "VerticalPodAutoscaler", "metadata": meta("web")}
    made.more += [hpa | {"spec": {"scaleTargetRef": target, "metrics": cpu}}, vpa | {"spec": {"targetRef": target}}]
    made.logs = [log(made.pods["web"], *["ERROR 500 GET /"] * 20, container="web")]
    found = [h for h in made.diagnose().hypotheses if h.cause is Cause.HPA_CANNOT_SCALE]
    assert ["updateMode" in h.facts["remedy"] for h in found] == [True]


def test_a_pod_of_two_budgets_is_evicted_by_nobody() -> None:
    made = shop()
    for name in ("a", "b"):
        spec = {"selector": {"matchLabels": {"app": "web"}}}
        status = {"disruptionsAllowed": 1}
        kind = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": meta(name)}
        made.more.append(kind | {"spec": spec, "status": status})
    said = "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support."
    top = first(made, notes=[Note("drain", (said,))])
    assert (top.cause, "a and b" in top.summary) == (Cause.DISRUPTION_BLOCKED, True)


def test_a_cron_job_that_missed_too_much_is_told_the_field_that_starts_it_again() -> None:
    made = shop()
    kind = {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": meta("report")}
    cron_job = kind | {"spec": {"schedule": "0 3 * * *", "jobTemplate": {}}, "status": {}}
    made.more += [cron_job, event(cron_job, "TooManyMissedTimes", "too many missed start times: 101")]
    top = first(made)
    assert (top.cause, "startingDeadlineSeconds" in top.facts["remedy"]) == (Cause.CRON_JOB_FAILING, True)


def test_a_program_that_trusts_nobody_outside_has_no_root_certificates() -> None:
    made = shop()
    hosts = ("api.sms.example.com", "hooks.chat.example.org")
    refused = "tls: failed to verify certificate: x509: certificate signed by unknown authority"
    lines = [f'ERROR Post "https://{host}/v1": {refused}' for host in hosts] * 3
    made.logs.append(log(made.pods["orders"], *lines, container="orders"))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, "ca-certificates" in top.facts["remedy"]) == (Cause.TLS_CERTIFICATE_INVALID, True)


def test_what_helps_against_a_refused_login_is_told_where_its_words_are_known() -> None:
    made = shop("postgres:17", 5432)
    refused = 'Error: pq: no pg_hba.conf entry for host "10.244.0.64", user "orders", database "orders", no encryption'
    made.restarts("orders", lastState={"terminated": {"exitCode": 1, "reason": "Error"}})
    made.logs.append(log(made.pods["orders"], refused, container="orders", previous=True))
    assert "sslmode=require" in made.diagnose().hypotheses[0].facts["remedy"]
