"""`doctor` finds missing series in a real Prometheus."""

import time

from incident_commander._cli.checks.finding import Verdict
from incident_commander._cli.checks.monitoring import QUESTIONS
from incident_commander._cli.doctor.report import run_checks
from incident_commander._facts.promql.selectors import inject_label_matchers
from tests.rules import promtool
from tests.unit.cli.doctor.test_checks import installation, the

MINIMAL = {
    *("up", "kube_pod_info", "kube_pod_status_ready", "kube_pod_status_phase", "kube_pod_container_resource_limits"),
    *("kube_pod_container_status_restarts_total", "container_cpu_usage_seconds_total"),
}
# Cluster: its metrics, their additional label, and the expected message.
CLUSTERS = {
    "complete": (MINIMAL, "", "no required series"),
    "dropped": (MINIMAL - {"kube_pod_status_ready"}, "", "lacks kube_pod_status_ready, needed"),
    "limits": (MINIMAL, ',resource="cpu"', "lacks container_cpu_cfs_periods_total"),
    "volumes": (MINIMAL | {"kube_pod_spec_volumes_persistentvolumeclaims_info"}, "", "lacks kubelet_volume_stats"),
    "relabelled": (MINIMAL, ',exported_namespace="shop"', "the exporter's namespace"),
}


def test_series_are_required_only_where_the_cluster_should_have_them(tmp_path):
    now = int(time.time()) - 1
    samples = [
        f'{name}{{cluster="{cluster}"{label}}} 1 {now}\n'
        for cluster, (names, label, _) in CLUSTERS.items()
        for name in names
    ]
    with promtool.run_prometheus(tmp_path, samples) as url:
        for cluster, (_, _, message) in CLUSTERS.items():
            metrics = {
                name: len(promtool.query(url, inject_label_matchers(promql, {"cluster": cluster}))) or None
                for name, promql in QUESTIONS.items()
            }
            finding = the("Series", run_checks(installation(metrics=metrics)))
            assert message in finding.message
            assert finding.verdict is (Verdict.OK if cluster == "complete" else Verdict.WARN)
