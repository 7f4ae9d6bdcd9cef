"""Gathering: everything that may be read, within bounds, and a named gap for the rest."""

import asyncio
import json
from datetime import datetime
from typing import Any

import pytest

from incident_commander._core.ports import Object, Query, Series
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import FULL, Limits, Scope, build_polling_scope
from incident_commander._facts.redaction.trim import trim_managed_fields
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.errors import Forbidden, LogsUnavailable, MetricsUnavailable, Unavailable
from tests.unit.agents.diagnosis.builders import (
    NS,
    container,
    crash_looping,
    deployment,
    event,
    merged,
    meta,
    node,
    pod,
    replica_set,
    running,
    service,
    template,
)
from tests.unit.facts.fakes import FakeClock, FakeCluster, FakeMetrics

WEB = deployment(ready=1)
RS = replica_set(WEB, "6d4b75cb6d", ready=1)
SICK, WELL = pod(RS, "abcde", crash_looping()), pod(RS, "fghij", running())
TARGET = build_target_ref(WEB)


async def test_objects_logs_and_metrics_of_the_target_are_gathered() -> None:
    cluster = FakeCluster(
        WEB,
        RS,
        SICK,
        WELL,
        node(),
        logs={(SICK["metadata"]["name"], "web", True): "boot\n\x1b[31mpanic: no rate\x1b[0m\n"},
    )
    metrics = FakeMetrics()
    found = await gather(TARGET, cluster=cluster, metrics=metrics, clock=FakeClock(), namespace=NS)
    assert found.find(kinds.DEPLOYMENT, NS, "web") is not None
    assert len(found.list_objects(kinds.POD)) == 2
    assert [log.lines for log in found.logs if log.previous] == [("boot", "panic: no rate")]
    assert "container_memory_working_set" in found.metrics
    assert found.gaps == ()


async def test_secrets_are_never_asked_for_and_values_of_config_maps_are_not_kept() -> None:
    config: Object = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": meta("conf") | {"managedFields": [{"manager": "kubectl", "fieldsV1": {"f:data": {}}}]},
        "data": {"PASSWORD": "hunter2hunter2", "STORE": "http://store:6379", "ELSEWHERE": "db.example.com:5432"},
        "binaryData": {"key.pem": "c2VjcmV0"},
    }
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": meta("s"), "data": {"a": "c2VjcmV0"}}
    cluster = FakeCluster(WEB, config, secret, service("store", {"app": "store"}))
    found = await gather(TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS)
    assert not any("secret" in call for call in cluster.calls)
    kept = found.list_objects(kinds.CONFIG_MAP)[0]
    assert kept["data"].keys() == config["data"].keys()
    assert kept["data"]["STORE"] == "http://store:6379"
    assert all(kept["data"][key].startswith("sha256:") for key in ("PASSWORD", "ELSEWHERE"))
    assert "hunter2" not in json.dumps(found.objects)
    assert "c2VjcmV0" not in json.dumps(found.objects)
    assert kept["metadata"]["managedFields"] == [{"manager": "kubectl"}]


async def test_what_the_operator_says_and_keeps_itself_is_no_evidence() -> None:
    own = event(WEB, "ModelCostsAtLimit", "1 of 1 US dollars are spent") | {"reportingComponent": "incident-commander"}
    kept = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("incident-commander-model-costs"), "data": {}}
    cluster = FakeCluster(WEB, own, event(WEB, "BackOff", "again"), kept)
    found = await gather(TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS)
    assert [one["reason"] for one in found.list_objects(kinds.EVENT)] == ["BackOff"]
    assert found.list_objects(kinds.CONFIG_MAP) == ()


async def test_a_refused_kind_is_a_gap_and_absent_and_everything_else_is_there() -> None:
    cluster = FakeCluster(
        WEB, SICK, refuse={kinds.NODE: Forbidden("nodes is forbidden"), kinds.EVENT: Unavailable("503")}
    )
    found = await gather(TARGET, cluster=cluster, metrics=FakeMetrics(), clock=FakeClock(), namespace=NS)
    assert not found.was_collected(kinds.NODE)
    assert found.was_collected(kinds.POD)
    assert any(gap.startswith("nodes: Forbidden") for gap in found.gaps)
    assert any(gap.startswith("events in shop, ") and "ServiceUnavailable: 503" in gap for gap in found.gaps)


async def test_all_that_one_user_may_not_do_is_one_gap() -> None:
    said = '{0} is forbidden: User "ann" cannot list resource "{0}" in API group "" in the namespace "shop"'
    refuse = {kind: Forbidden(said.format(kind.plural)) for kind in (kinds.SERVICE, kinds.EVENT, kinds.NODE)}
    found = await gather(TARGET, cluster=FakeCluster(WEB, refuse=refuse), metrics=None, clock=FakeClock(), namespace=NS)
    (gap,) = [gap for gap in found.gaps if "Forbidden" in gap]
    assert gap.endswith(": Forbidden: user ann lacks list permission")
    assert all(name in gap for name in ("services in shop", "events in shop", "nodes"))


async def test_what_does_not_answer_in_time_is_a_gap() -> None:
    cluster = FakeCluster(WEB, SICK, hang=[kinds.REPLICA_SET])
    limits = Limits(seconds=1)  # what does answer must be in time on a busy machine, too
    found = await gather(TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS, limits=limits)
    assert any(gap.startswith("replicasets.apps in shop") and "no response within 1 s" in gap for gap in found.gaps)
    assert found.was_collected(kinds.DEPLOYMENT)


async def test_metrics_that_did_not_come_in_time_are_worth_asking_for_again() -> None:
    class Late(FakeMetrics):
        async def query(self, query: Query, at: datetime) -> list[Series]:
            await asyncio.sleep(10)
            return []

    limits = Limits(seconds=0.05)
    found = await gather(
        TARGET, cluster=FakeCluster(WEB), metrics=Late(), clock=FakeClock(), namespace=NS, limits=limits
    )
    assert "metrics" in found.unanswered
    broken = FakeMetrics({"container_restarts": MetricsUnavailable("bad query")})
    found = await gather(TARGET, cluster=FakeCluster(WEB), metrics=broken, clock=FakeClock(), namespace=NS)
    assert found.unanswered == ()


async def test_a_slow_clock_of_a_rehearsal_ends_gathering_as_well() -> None:
    cluster = FakeCluster(WEB, SICK)
    found = await gather(TARGET, cluster=cluster, metrics=None, clock=FakeClock(step=4), namespace=NS)
    assert len(cluster.calls) <= 3
    assert any("timed out after 10 s" in gap for gap in found.gaps)


async def test_what_one_node_does_not_hand_out_is_one_gap_and_what_never_was_is_none() -> None:
    names = [one["metadata"]["name"] for one in (SICK, WELL)]
    url = 'Get "https://10.0.0.5:10250/containerLogs/shop/{}/web?limitBytes=9": dial tcp 10.0.0.5:10250: i/o timeout'
    away = {(name, "web", False): LogsUnavailable(url.format(name)) for name in names}
    never = {(names[0], "web", True): LogsUnavailable('previous terminated container "web" in pod "a" not found')}
    cluster = FakeCluster(WEB, RS, SICK, WELL, logs={**away, **never})
    found = await gather(TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS)
    (gap,) = [gap for gap in found.gaps if "log" in gap]
    assert gap.endswith("/web: cannot fetch logs from node 10.0.0.5: i/o timeout")


async def test_what_the_api_server_does_not_answer_is_one_gap_without_its_addresses() -> None:
    def away(kind: Kind) -> Unavailable:
        said = f"GET {kind.path(NS)}: 503 ServiceUnavailable: try later"
        return Unavailable(said, status=503, reason="ServiceUnavailable")

    refuse = {kind: away(kind) for kind in (kinds.SERVICE, kinds.CONFIG_MAP)}
    found = await gather(
        TARGET, cluster=FakeCluster(WEB, RS, refuse=refuse), metrics=None, clock=FakeClock(), namespace=NS
    )
    (gap,) = [gap for gap in found.gaps if "try later" in gap]
    assert gap.endswith(": ServiceUnavailable: try later")
    assert all(kind.resource in gap for kind in refuse)


async def test_logs_and_metrics_that_are_refused_are_gaps() -> None:
    name = SICK["metadata"]["name"]
    cluster = FakeCluster(WEB, RS, SICK, logs={(name, "web", True): LogsUnavailable("previous container not found")})
    metrics = FakeMetrics({"container_cpu_usage": MetricsUnavailable("connection refused")})
    found = await gather(TARGET, cluster=cluster, metrics=metrics, clock=FakeClock(), namespace=NS)
    assert f"log of shop/{name}/web (previous): previous container not found" in found.gaps
    assert "query container_cpu_usage: connection refused" in found.gaps
    assert "container_cpu_usage" not in found.metrics
    assert "container_memory_working_set" in found.metrics


async def test_without_a_prometheus_that_is_one_gap() -> None:
    found = await gather(TARGET, cluster=FakeCluster(WEB), metrics=None, clock=FakeClock(), namespace=NS)
    assert [gap for gap in found.gaps if gap.startswith("metrics")] == ["metrics: no Prometheus is configured"]


async def test_too_many_objects_are_cut_with_the_targets_and_the_sick_ones_kept() -> None:
    other = deployment("other")
    other_rs = replica_set(other, "5b5c9d7f6c")
    crowd: list[Object] = [pod(other_rs, f"p{n:04}", running("other")) for n in range(60)]
    cluster = FakeCluster(WEB, RS, *crowd, SICK)
    found = await gather(
        TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS, limits=Limits(objects_per_kind=10)
    )
    names = [p["metadata"]["name"] for p in found.list_objects(kinds.POD)]
    assert len(names) == 10
    assert SICK["metadata"]["name"] in names
    assert any(gap.startswith("pods: only 10 of 61") for gap in found.gaps)


async def test_bytes_calls_and_concurrency_are_bounded() -> None:
    crowd = [pod(RS, f"p{n:04}", crash_looping()) for n in range(100)]
    cluster = FakeCluster(WEB, RS, *crowd)
    limits = Limits(bytes=40_000, calls=24, concurrency=3)
    found = await gather(TARGET, cluster=cluster, metrics=FakeMetrics(), clock=FakeClock(), namespace=NS, limits=limits)
    assert len(json.dumps(found.objects)) < 60_000
    assert len(cluster.calls) <= 24
    assert cluster.most_running <= 3
    assert len(found.gaps) <= limits.gaps + 1
    assert any("limit of 24 requests" in gap for gap in found.gaps)


async def test_polling_reads_the_target_and_its_pods_only() -> None:
    cluster = FakeCluster(WEB, RS, SICK, WELL)
    metrics = FakeMetrics()
    found = await gather(
        TARGET, cluster=cluster, metrics=metrics, clock=FakeClock(), namespace=NS, scope=build_polling_scope(TARGET)
    )
    assert set(found.objects) == {"deployments.apps", "replicasets.apps", "pods"}
    assert found.logs == ()
    assert metrics.asked == []


async def test_pods_of_a_node_are_gathered_across_namespaces() -> None:
    target = TargetRef(api_version="v1", kind="Node", name="node-a")
    cluster = FakeCluster(node(), SICK)
    await gather(target, cluster=cluster, metrics=None, clock=FakeClock(), namespace="incident-commander")
    assert "list pods None spec.nodeName=node-a" in cluster.calls


async def test_broken_objects_are_left_out_and_counted() -> None:
    broken: list[Object] = [{"kind": "Pod", "metadata": {"name": 7, "namespace": NS}}]
    found = await gather(TARGET, cluster=FakeCluster(WEB, SICK, *broken), metrics=None, clock=FakeClock(), namespace=NS)
    assert len(found.list_objects(kinds.POD)) == 1
    assert any(gap == "pods: 1 are not well-formed objects" for gap in found.gaps)


async def test_events_of_nodes_come_from_the_namespace_in_which_the_kubelet_writes_them() -> None:
    about_node = event(node(), "NodeNotReady", "Node node-a status is now: NodeNotReady")
    about_node["metadata"]["namespace"] = "default"
    found = await gather(TARGET, cluster=FakeCluster(WEB, about_node), metrics=None, clock=FakeClock(), namespace=NS)
    assert [e["reason"] for e in found.list_objects(kinds.EVENT)] == ["NodeNotReady"]


async def test_the_dns_of_the_cluster_is_gathered_and_is_no_part_of_the_namespace() -> None:
    def in_kube_system(name: str, label: str) -> Object:
        return merged(deployment(name), {"metadata": {"namespace": "kube-system", "labels": {"k8s-app": label}}})

    dns, other = in_kube_system("coredns", "kube-dns"), in_kube_system("metrics-server", "metrics-server")
    cluster = FakeCluster(WEB, dns, other)
    found = await gather(None, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS)
    assert {o["metadata"]["name"] for o in found.list_objects(kinds.DEPLOYMENT)} == {"web", "coredns"}
    assert found.namespace == NS


async def test_who_may_not_look_into_kube_system_is_told_so() -> None:
    cluster = FakeCluster(WEB, SICK)
    refused = cluster.list

    async def list_(kind: kinds.Kind, namespace: str | None = None, **selectors: str | None) -> list[Object]:
        if namespace == "kube-system":
            raise Forbidden("not there")
        return await refused(kind, namespace, **selectors)

    cluster.list = list_  # type: ignore[method-assign]
    found = await gather(TARGET, cluster=cluster, metrics=FakeMetrics(), clock=FakeClock(), namespace=NS)
    assert len(found.list_objects(kinds.POD)) == 1
    assert any("pods in kube-system" in gap and "Forbidden" in gap for gap in found.gaps)


@pytest.mark.parametrize("kind", [kinds.SECRET])
def test_secrets_are_in_no_scope(kind: kinds.Kind) -> None:
    assert kind not in FULL.kinds


async def test_a_diagnosis_asks_how_requests_fare_around_its_target_and_a_poll_does_not() -> None:
    metrics = FakeMetrics()
    cluster = FakeCluster(WEB, RS, SICK, node())
    found = await gather(TARGET, cluster=cluster, metrics=metrics, clock=FakeClock(), namespace=NS)
    around = {"request_latency_milliseconds", "request_rate", "request_error_ratio", "pods_cpu_usage"}
    around.add("node_cpu_percent")
    assert around <= set(found.series)
    assert 'instance=~"(node\\\\-a)' in found.metrics["node_cpu_percent"].query.promql
    few = Scope((kinds.POD,), logs=False)
    found = await gather(TARGET, cluster=FakeCluster(WEB), metrics=metrics, clock=FakeClock(), namespace=NS, scope=few)
    assert not around & set(found.series)


async def test_of_very_many_series_some_are_kept_and_the_rest_is_a_gap() -> None:
    limits = Limits(series=1)
    three = [Series({"pod": f"web-{n}"}, ((0.0, 1.0),)) for n in range(3)]
    metrics = FakeMetrics({"request_rate": three})
    cluster = FakeCluster(WEB)
    found = await gather(TARGET, cluster=cluster, metrics=metrics, clock=FakeClock(), namespace=NS, limits=limits)
    assert len(found.series["request_rate"]) == 1
    assert any("1 of 3 series were analysed" in gap and "request_rate" in gap for gap in found.gaps)


class TestLogsOfALiveCluster:
    @staticmethod
    async def gaps(text: str, limits: Limits) -> list[str]:
        cluster = FakeCluster(WEB, RS, SICK, logs={(SICK["metadata"]["name"], "web", True): text})
        found = await gather(TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS, limits=limits)
        return [gap for gap in found.gaps if "log of" in gap]

    async def test_an_end_that_fills_the_bound_of_lines_is_told(self) -> None:
        (gap,) = await self.gaps("a\n" * 20, Limits(log_lines=20))
        name = SICK["metadata"]["name"]
        assert gap == f"log of shop/{name}/web (previous): only the last 20 lines were read"

    async def test_the_kubelets_answer_that_it_has_none_is_no_log(self) -> None:
        (gap,) = await self.gaps(
            LogsUnavailable("no previous log of a/b/c: no longer available from the kubelet"), Limits()
        )
        assert gap.endswith("(previous): no longer available from the kubelet")

    async def test_an_end_that_fills_the_bound_of_bytes_is_told_and_its_first_line_may_not_be_one(self) -> None:
        text = "lf of a line\n" + "b" * 50 + "\n"
        (gap,) = await self.gaps(text, Limits(log_bytes=len(text)))
        assert "the last 64 bytes were read" in gap

    async def test_a_whole_log_is_no_gap_and_its_lines_have_numbers(self) -> None:
        assert await self.gaps("a\n\nb\n", Limits(log_lines=4)) == []
        cluster = FakeCluster(WEB, RS, SICK, logs={(SICK["metadata"]["name"], "web", True): "a\n\nb\n"})
        found = await gather(TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS)
        (log,) = [log for log in found.logs if log.previous]
        assert (log.lines, log.numbers) == (("a", "b"), (1, 3))


async def test_who_is_behind_a_webhook_that_fails_is_read_where_it_runs() -> None:
    call = 'failed calling webhook "a.guard": failed to call webhook: Post "https://guard.policies.svc:443/a": refused'
    guard = merged(deployment("guard"), {"metadata": {"namespace": "policies"}})
    bystander = merged(deployment("other"), {"metadata": {"namespace": "elsewhere"}})
    cluster = FakeCluster(WEB, RS, event(RS, "FailedCreate", call), guard, bystander)
    found = await gather(TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS)
    assert [o["metadata"]["name"] for o in found.list_objects(kinds.DEPLOYMENT)] == ["web", "guard"]
    quiet = FakeCluster(WEB, RS, guard)
    await gather(TARGET, cluster=quiet, metrics=None, clock=FakeClock(), namespace=NS)
    assert not any(" policies " in asked for asked in quiet.calls)


class Extending(FakeCluster):
    """Serves custom resources as well."""

    def __init__(self, kinds_: list[Kind], *objects: Object, **more: Any) -> None:
        super().__init__(*objects, **more)
        self.kinds = kinds_

    async def custom_kinds(self) -> list[Kind]:
        return self.kinds


def custom(kind: str, *, group: str = "example.com", namespaced: bool = True) -> Kind:
    found = kinds.custom_kind(f"{group}/v1", kind, namespaced=namespaced)
    assert found is not None
    return found


class TestCustomResources:
    async def test_those_of_the_namespace_and_of_the_cluster_are_read_whatever_their_kind(self) -> None:
        widget, store = custom("Widget"), custom("Store", namespaced=False)
        objects = [
            {**widget.body(), "metadata": meta("one")},
            {**widget.body(), "metadata": {**meta("two"), "namespace": "other"}},
            {**store.body(), "metadata": {"name": "all"}},
        ]
        cluster = Extending([widget, store], WEB, *objects)
        found = await gather(TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS)
        assert [o["metadata"]["name"] for o in found.list_objects(widget)] == ["one"]
        assert [o["metadata"]["name"] for o in found.list_objects(store)] == ["all"]

    async def test_who_mirrors_a_cloud_is_asked_last_and_what_is_over_the_bound_is_said(self) -> None:
        many = [custom(f"Cloud{n}", group="cloud.example") for n in range(30)]
        cluster = Extending([*many, custom("Widget")], WEB)
        limits = Limits(custom_kinds=5)
        found = await gather(None, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS, limits=limits)
        assert "list widgets.example.com shop None" in cluster.calls
        assert sum("cloud.example" in call for call in cluster.calls) == 4
        assert "custom resources: 26 of 31 kinds were skipped (limit reached)" in found.gaps

    async def test_what_may_not_be_read_is_a_gap_and_worth_no_second_look(self) -> None:
        widget, store = custom("Widget"), custom("Store")
        refuse = {widget: Forbidden("no", status=403, reason="Forbidden"), store: Unavailable("away", status=503)}
        cluster = Extending([widget, store], WEB, refuse=refuse)
        found = await gather(None, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS)
        assert any("widgets.example.com" in gap for gap in found.gaps)
        assert not found.unanswered
        assert not found.partial

    async def test_a_poll_asks_for_none(self) -> None:
        cluster = Extending([custom("Widget")], WEB)
        await gather(
            TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS, scope=build_polling_scope(TARGET)
        )
        assert not any("widgets" in call for call in cluster.calls)

    def test_of_who_wrote_it_only_the_fields_of_people_are_kept(self) -> None:
        fields = {
            "f:metadata": {"f:annotations": {"f:a.example/paused": {}}, "f:labels": {"f:x": {}}},
            "f:spec": {"f:suspend": {}, "f:template": {"f:secret": {}}},
        }
        entry = {"manager": "kubectl-edit", "time": "2026-03-03T11:00:00Z", "fieldsV1": fields}
        kept = trim_managed_fields(custom("Widget"), {"metadata": {"managedFields": [entry]}})
        wanted = {
            "f:metadata": {"f:annotations": {"f:a.example/paused": {}}},
            "f:spec": {"f:suspend": {}, "f:template": {}},
        }
        assert kept[0]["fieldsV1"] == wanted
        assert "fieldsV1" not in trim_managed_fields(kinds.DEPLOYMENT, {"metadata": {"managedFields": [entry]}})[0]


@pytest.mark.parametrize(("restarts", "others"), [(1, []), (0, ["caller", "proxy", "db"])])
async def test_logs_of_whom_the_target_calls_are_read_and_those_of_others_where_it_has_no_sick_pod(restarts, others):
    objects, logs = [], {}
    for name, calls in (("web", "proxy"), ("proxy", "db"), ("db", "proxy"), ("caller", "web")):
        made = template(name, container(name, env=[{"name": "NEXT_URL", "value": f"http://{calls}:80"}]))
        top = deployment(name, template=made)
        owner = replica_set(top, "6d4b75cb6d", template=made)
        members = [pod(owner, suffix) for suffix in ("abcde", "fghij")]
        members[0]["status"]["containerStatuses"][0]["restartCount"] = restarts if name == "web" else 0
        objects += [top, owner, *members, service(name, {"app": name})]
        logs |= {(one["metadata"]["name"], name, False): "a line\n" for one in members}
    found = await gather(
        TARGET, cluster=FakeCluster(*objects, logs=logs), metrics=None, clock=FakeClock(), namespace=NS
    )
    assert [log.container for log in found.logs if not log.previous] == ["web", "web", "proxy", "db", *others]


async def test_the_log_of_a_statefulset_beside_it_is_read_though_nothing_shows_that_it_is_called() -> None:
    store = deployment("db", template=template("db", container("db"))) | {"kind": "StatefulSet"}
    member = pod(store, "0")
    cluster = FakeCluster(WEB, RS, WELL, store, member, logs={("db-0", "db", False): "a line\n"})
    found = await gather(TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS)
    assert "db-0" in [log.pod for log in found.logs]


async def test_of_an_ingress_controller_elsewhere_only_the_lines_about_this_namespace_are_kept():
    marks = {"namespace": "edge", "name": "controller-0", "labels": {"app.kubernetes.io/name": "ingress-nginx"}}
    controller = merged(WELL, {"metadata": marks | {"ownerReferences": []}, "status": {"podIP": "10.0.0.9"}})
    served = merged(WELL, {"status": {"podIP": "10.0.0.1"}})
    ingress = kinds.INGRESS.body(metadata={"name": "web", "namespace": NS})
    ours = [
        'connect() failed (111: Connection refused), upstream: "http://10.0.0.1:80/"',
        f'"GET / HTTP/2.0" 503 190 [{NS}-web-80] [] - - - -',
        f'"GET / HTTP/1.1" 503 20 "-" "-" 7 "{NS}-web-80@kubernetes" "-" 0ms',
    ]
    others = [
        'connect() failed (111: Connection refused), upstream: "http://10.0.0.11:80/"',
        f'"GET /{NS}-web HTTP/2.0" 502 150 [bank-web-80] [] 110.0.0.1:80 0 0.012 502',
    ]
    logs = {("controller-0", "web", False): "\n".join([*others, *ours])}

    async def read(*more):
        cluster = FakeCluster(WEB, RS, served, service("web", {"app": "web"}), controller, *more, logs=logs)
        found = await gather(TARGET, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS)
        return [line for log in found.logs if log.namespace == "edge" for line in log.lines]

    assert await read(ingress) == ours
    assert await read() == []
