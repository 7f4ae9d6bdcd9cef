"""Container memory usage from metrics-server, for clusters without Prometheus: ``kubectl get podmetrics -o json``.

https://github.com/kubernetes/metrics/blob/master/pkg/apis/metrics/v1beta1/types.go
"""

from collections.abc import Iterator

from incident_commander._core.ports import Series
from incident_commander._facts.bundles.parsing import parse_json
from incident_commander._facts.kube import fields

USAGE = "pods.metrics.k8s.io.json"
"""The file name under ``objects/``."""
MEMORY = "container_memory_working_set_bytes"
"""The equivalent cAdvisor metric."""


def parse_memory_usage(path: str, content: bytes) -> list[Series]:
    """Return a memory usage series with one point for each container. Raises ``BundleFileError``."""
    return list(_iter_memory_series(parse_json(path, content)))


def _iter_memory_series(pod_metrics: object) -> Iterator[Series]:
    for pod in fields.items(pod_metrics, "items"):
        at = fields.moment(pod, "timestamp")
        for container in fields.items(pod, "containers") if at is not None else ():
            used = fields.quantity(container, "usage", "memory")
            if at is not None and used is not None:
                labels = {"namespace": fields.namespace(pod), "pod": fields.name(pod)}
                yield Series(labels | {"container": fields.text(container, "name")}, [(at.timestamp(), float(used))])
