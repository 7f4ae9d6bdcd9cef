"""Which objects an alert may be about; labels of the exporter are none."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._facts.intake.target import get_candidates


def named(**labels: str) -> list[str]:
    return [str(ref) for ref in get_candidates(labels).refs]


@pytest.mark.parametrize(
    ("labels", "expected"),
    [
        ({"namespace": "shop", "deployment": "api"}, ["Deployment/shop/api"]),
        ({"namespace": "shop", "statefulset": "db"}, ["StatefulSet/shop/db"]),
        ({"namespace": "shop", "daemonset": "agent"}, ["DaemonSet/shop/agent"]),
        ({"namespace": "shop", "job_name": "backup-1", "job": "kube-state-metrics"}, ["Job/shop/backup-1"]),
        ({"namespace": "shop", "cronjob": "backup"}, ["CronJob/shop/backup"]),
        ({"namespace": "shop", "horizontalpodautoscaler": "api"}, ["HorizontalPodAutoscaler/shop/api"]),
        ({"namespace": "shop", "service": "api"}, ["Service/shop/api"]),
        ({"namespace": "shop", "workload": "api", "workload_type": "deployment"}, ["Deployment/shop/api"]),
        ({"node": "worker-1"}, ["Node/worker-1"]),
        ({"namespace": "shop"}, []),
        ({"deployment": "api"}, []),
        ({}, []),
    ],
)
def test_a_label_names_an_object(labels: dict[str, str], expected: list[str]) -> None:
    assert named(**labels) == expected


def test_a_workload_comes_before_its_pod_and_the_pod_before_its_node() -> None:
    refs = named(namespace="shop", node="worker-1", pod="single", deployment="api", service="api")
    assert refs == ["Deployment/shop/api", "Pod/shop/single", "Service/shop/api", "Node/worker-1"]


def test_a_volume_claim_comes_before_the_node_that_reports_it() -> None:
    refs = named(job="kubelet", service="kubelet", namespace="shop", persistentvolumeclaim="data", node="worker-1")
    assert refs == ["PersistentVolumeClaim/shop/data", "Node/worker-1"]


@pytest.mark.parametrize(
    "labels",
    [
        {"k8s.namespace.name": "shop", "k8s.deployment.name": "api", "service.name": "checkout"},
        {"k8s_namespace_name": "shop", "k8s_deployment_name": "api"},
        {"Namespace": "shop", "Deployment": "api"},
        {"NAMESPACE": "shop", "DEPLOYMENT": "api"},
        {"kubernetesNamespace": "shop", "deploymentName": "api"},
        {"kubernetes_namespace": "shop", "owner_name": "api", "owner_kind": "Deployment"},
        {"exported_namespace": "shop", "exported_deployment": "api", "namespace": "monitoring"},
        {"namespace": "shop", "kind": "Deployment", "name": "api"},
        {"involved_object_namespace": "shop", "involved_object_kind": "Deployment", "involved_object_name": "api"},
        {"dst_namespace": "shop", "dst_deployment": "api", "namespace": "front", "deployment": "web"},
    ],
)
def test_a_name_is_understood_however_senders_spell_it(labels: dict[str, str]) -> None:
    found = get_candidates(labels)
    assert (found.namespace, [str(ref) for ref in found.refs]) == ("shop", ["Deployment/shop/api"])


class TestAnApplicationThatIsOnlyCalledByItsName:
    @pytest.mark.parametrize(
        "labels",
        [
            {"service.name": "api", "service.namespace": "shop"},
            {"namespace": "shop", "app": "api"},
            {"namespace": "shop", "job": "shop/api"},
            {"namespace": "shop", "container": "api"},
            {"destination_workload": "api", "destination_workload_namespace": "shop", "namespace": "front"},
        ],
    )
    def test_may_be_one_of_several_objects(self, labels: dict[str, str]) -> None:
        found = get_candidates(labels)
        assert found.refs == ()
        assert [str(ref) for ref in found.guesses] == [
            "Deployment/shop/api",
            "StatefulSet/shop/api",
            "DaemonSet/shop/api",
            "Service/shop/api",
        ]

    def test_is_no_exporter(self) -> None:
        assert get_candidates({"namespace": "shop", "job": "kube-state-metrics", "resourcequota": "q"}).guesses == ()


class TestAnAddress:
    def test_of_a_service_that_was_called_names_it(self) -> None:
        found = get_candidates({"destination_service": "api.shop.svc.cluster.local", "reporter": "source"})
        assert (found.namespace, [str(ref) for ref in found.guesses]) == ("shop", ["Service/shop/api"])

    def test_of_a_host_may_be_a_node(self) -> None:
        assert [str(ref) for ref in get_candidates({"host.name": "worker-1"}).guesses] == ["Node/worker-1"]

    @pytest.mark.parametrize(
        ("instance", "guess"),
        [
            ("worker-1:9100", ["Node/worker-1"]),
            ("ip-10-0-0-7.eu-west-1.compute.internal", ["Node/ip-10-0-0-7.eu-west-1.compute.internal"]),
            ("http://api.shop.svc.cluster.local:8080/healthz", ["Service/shop/api"]),
            ("10.0.0.7:9100", []),
            ("[fd00::7]:9100", []),
        ],
    )
    def test_may_be_a_node_or_a_service(self, instance: str, guess: list[str]) -> None:
        found = get_candidates({"job": "blackbox", "namespace": "monitoring", "instance": instance})
        assert found.refs == ()
        assert [str(ref) for ref in found.guesses] == guess


class TestAPodThatMayBeGone:
    def test_is_followed_by_the_owners_that_its_name_suggests(self) -> None:
        assert named(namespace="shop", pod="api-7d9f8c7b5d-x2x4z") == [
            "Pod/shop/api-7d9f8c7b5d-x2x4z",
            "ReplicaSet/shop/api-7d9f8c7b5d",
            "Deployment/shop/api",
            "DaemonSet/shop/api-7d9f8c7b5d",
            "Job/shop/api-7d9f8c7b5d",
        ]
        assert named(namespace="shop", pod="db-0") == ["Pod/shop/db-0", "StatefulSet/shop/db"]
        assert named(namespace="shop", pod="single") == ["Pod/shop/single"]

    def test_so_is_a_job_and_its_pod_since_a_cron_job_deletes_its_old_ones(self) -> None:
        """Else nobody learns that the alert about it is over."""
        assert named(namespace="shop", job_name="report-29460080") == [
            "Job/shop/report-29460080",
            "CronJob/shop/report",
        ]
        assert named(namespace="shop", pod="report-29460080-x2x4z")[-1] == "CronJob/shop/report"
        assert named(namespace="shop", job_name="migrate-42") == ["Job/shop/migrate-42"]


class TestLabelsOfTheExporter:
    def test_kube_state_metrics_names_the_watched_pod_although_job_is_its_own(self) -> None:
        # kubernetes-mixin, KubePodCrashLooping
        refs = named(
            job="kube-state-metrics",
            instance="10.0.0.7:8080",
            namespace="shop",
            pod="api-0",
            container="app",
            uid="1-2-3",
            reason="CrashLoopBackOff",
        )
        assert refs[0] == "Pod/shop/api-0"

    def test_its_own_pod_and_service_are_no_targets(self) -> None:
        # kube-prometheus-stack, KubeDeploymentReplicasMismatch: honor_labels without labeldrop
        refs = named(
            job="kube-state-metrics",
            namespace="shop",
            deployment="api",
            pod="monitoring-kube-state-metrics-5b6d-abcde",
            container="kube-state-metrics",
            service="monitoring-kube-state-metrics",
            endpoint="http",
        )
        assert refs == ["Deployment/shop/api"]

    def test_its_namespace_is_none_where_nothing_else_is_named(self) -> None:
        found = get_candidates(
            {"job": "kube-state-metrics", "namespace": "monitoring", "pod": "kube-state-metrics-5b6d-abcde"}
        )
        assert found.refs == ()
        assert found.namespace is None

    def test_its_own_pod_is_known_by_its_service_whatever_they_are_called(self) -> None:
        found = get_candidates(
            {
                "job": "kube-state-metrics",
                "instance": "10.0.0.1:8080",
                "namespace": "shop",
                "resourcequota": "q",
                "pod": "mon-ksm-7c9b6d5f4-x2x4z",
                "container": "ksm",
                "service": "mon-ksm",
                "endpoint": "http",
            }
        )
        assert found.refs == ()

    def test_its_own_pod_is_the_target_where_the_metric_is_about_pods(self) -> None:
        refs = named(job="kube-state-metrics", namespace="monitoring", pod="kube-state-metrics-0", uid="1-2-3")
        assert refs[0] == "Pod/monitoring/kube-state-metrics-0"

    def test_a_node_exporter_tells_of_the_node_only(self) -> None:
        found = get_candidates(
            {
                "job": "node-exporter",
                "namespace": "monitoring",
                "pod": "node-exporter-x2x4z",
                "container": "node-exporter",
                "instance": "worker-1",
                "nodename": "worker-1",
            }
        )
        assert [str(ref) for ref in found.refs] == ["Node/worker-1"]
        assert found.namespace is None

    def test_exported_labels_win_and_the_plain_ones_are_the_exporters(self) -> None:
        refs = named(
            job="kube-state-metrics",
            namespace="monitoring",
            pod="kube-state-metrics-5b6d-abcde",
            service="kube-state-metrics",
            container="kube-state-metrics",
            exported_namespace="shop",
            exported_pod="api-0",
            exported_container="app",
        )
        assert refs == ["Pod/shop/api-0", "StatefulSet/shop/api"]

    @pytest.mark.parametrize("name", ["postgres-exporter", "node-exporter", "kubelet-approver", "kube-state-metrics"])
    @pytest.mark.parametrize(
        "source",
        [
            {},
            {"job": "kube-state-metrics", "alertname": "KubePodNotReady"},
            {"job": "kubernetes-service-endpoints", "uid": "1-2-3"},
            {"service": "kubelet", "instance": "10.0.0.1:10250"},
        ],
    )
    def test_a_failing_exporter_is_a_target(self, name: str, source: dict[str, str]) -> None:
        assert named(namespace="shop", pod=f"{name}-0", container=name, **source)[0] == f"Pod/shop/{name}-0"

    def test_a_sidecar_exporter_reports_on_its_own_pod(self) -> None:
        refs = named(namespace="shop", job="db", service="db", pod="db-0", container="postgres-exporter")
        assert refs[0] == "Pod/shop/db-0"

    def test_an_application_exporter_keeps_its_namespace(self) -> None:
        candidates = get_candidates({"namespace": "shop", "job": "redis-exporter", "pod": "redis-exporter-0"})
        assert (candidates.namespace, candidates.refs, candidates.guesses) == ("shop", (), ())
        assert named(namespace="shop", job="redis-exporter", service="cache") == ["Service/shop/cache"]

    @pytest.mark.parametrize("label", ["resourcequota", "ingress", "service"])
    def test_any_namespaced_object_keeps_its_namespace(self, label: str) -> None:
        scrape = {"pod": "ksm-0", "service": "ksm", "container": "kube-state-metrics", "endpoint": "http"}
        candidates = get_candidates(scrape | {"namespace": "shop", label: "web"})
        assert (candidates.namespace, candidates.guesses) == ("shop", ())
        assert [ref.name for ref in candidates.refs] == (["web"] if label == "service" else [])

    def test_job_and_instance_alone_name_nothing(self) -> None:
        assert named(job="api", instance="10.0.0.7:8080") == []

    def test_an_application_that_is_scraped_itself_is_a_target(self) -> None:
        refs = named(job="checkout", namespace="shop", service="checkout", pod="checkout", endpoint="http")
        assert refs == ["Pod/shop/checkout", "Service/shop/checkout"]

    def test_a_collector_that_passes_metrics_on_is_no_target(self) -> None:
        refs = named(
            job="otel-collector",
            namespace="observability",
            pod="otel-collector-6b7c9d5f4-x2x4z",
            service="otel-collector",
            k8s_namespace_name="shop",
            k8s_pod_name="api-0",
        )
        assert refs == ["Pod/shop/api-0", "StatefulSet/shop/api"]

    def test_an_application_of_ones_own_may_be_called_exporter(self) -> None:
        refs = named(
            namespace="shop", pod="invoice-exporter-0", container="invoice-exporter", service="invoice-exporter"
        )
        assert refs[0] == "Pod/shop/invoice-exporter-0"


class TestHostileLabels:
    @pytest.mark.parametrize("name", ["../../secrets/x", "a/b", "UPPER", "a b", "-a", "a..b", "x" * 300, "", "a\n"])
    def test_what_cannot_be_a_name_is_no_target(self, name: str) -> None:
        assert named(namespace="shop", deployment=name, pod=name, node=name) == []
        assert named(namespace=name, deployment="api") == []

    @given(st.dictionaries(st.sampled_from(["namespace", "pod", "deployment", "node", "exported_pod"]), st.text()))
    def test_no_label_breaks_it(self, labels: dict[str, str]) -> None:
        for ref in get_candidates(labels).refs:
            assert "/" not in ref.name


@pytest.mark.parametrize(
    ("label", "namespace_label", "kind"),
    [
        ("pvc", "pvc_namespace", "PersistentVolumeClaim"),
        ("persistentvolumeclaim", "claim_namespace", "PersistentVolumeClaim"),
        ("deployment", "deploymentNamespace", "Deployment"),
    ],
)
def test_an_object_with_its_own_namespace_label_is_sought_there(label: str, namespace_label: str, kind: str) -> None:
    reporter = {"namespace": "agents", "pod": "reporter-0", "service": "reporter"}
    candidates = get_candidates({**reporter, label: "media", namespace_label: "shop"})
    assert candidates.namespace == "shop"
    assert [(ref.kind, ref.namespace, ref.name) for ref in candidates.refs] == [(kind, "shop", "media")]
    assert get_candidates({**reporter, namespace_label: "shop"}) == get_candidates(reporter)
