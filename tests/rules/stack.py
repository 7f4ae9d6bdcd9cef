"""Series as kube-prometheus-stack stores them: what an exporter exposes, and the labels of its scrape.

From its values and ServiceMonitors (prometheus-community/helm-charts, charts/kube-prometheus-stack): the labels of
kube-state-metrics and of the kubelet are honoured, cAdvisor's series of no pod are dropped, and node_exporter's carry
its pod and address, not its node. cert-manager's own ServiceMonitor honours no labels.
"""

import re
from collections.abc import Iterator, Sequence

SERIES = re.compile(r"(?P<metric>[a-z_]+)(?:\{(?P<labels>.*)\})? (?P<values>.+)")
_LABEL = re.compile(r'(\w+)="([^"]*)"')


def stored(series: Sequence[str]) -> list[str]:
    """The series of a case as that Prometheus has them, and those that tell on which node an exporter's pod is."""
    return list(dict.fromkeys(one for written in series for one in _stored(written)))


def add_moving_replica(series: Sequence[str], minute: int) -> list[str]:
    """Add the series of a second kube-state-metrics replica, which gets a new address at ``minute``."""
    result = list(series)
    for written in series:
        if written.startswith("kube_") and (found := SERIES.fullmatch(written)):
            labels = dict(_LABEL.findall(found["labels"] or ""))
            values = [value for term in found["values"].split() for value in _expand(term)]
            for instance, samples in (("old", [*values[:minute], "stale"]), ("new", ["_"] * minute + values[minute:])):
                result.append(f"{found['metric']}{_braced(labels | {'instance': instance})} {' '.join(samples)}")
    return result


def _expand(term: str) -> list[str]:
    """Expand promtool's notation for a run of samples, such as ``3x5``, ``0+2x5`` or ``_x5``."""
    run = re.fullmatch(r"(_|-?[\d.]+)([+-][\d.]+)?x(\d+)", term)
    if run is None:
        return [term]
    if run[1] == "_":
        return ["_"] * int(run[3])
    return [str(float(run[1]) + index * float(run[2] or 0)) for index in range(int(run[3]) + 1)]


def _stored(written: str) -> Iterator[str]:
    found = SERIES.fullmatch(written)
    assert found, written
    metric, own = found["metric"], dict(_LABEL.findall(found["labels"] or ""))
    if metric.startswith("kube_"):
        yield _series(found, _scrape("kube-state-metrics", "monitoring") | own)
    elif metric.startswith(("container_", "kubelet_")):
        assert not own.get("id") or own.get("pod"), f"cAdvisor's series of no pod are dropped: {written}"
        yield _series(found, {"job": "kubelet", "node": "n1", "instance": "10.0.0.1:10250"} | own)
    elif metric.startswith("node_"):
        node = own.pop("node")
        scrape = _scrape("node-exporter", "monitoring", node)
        yield _series(found, scrape | own)
        where = {"namespace": "monitoring", "pod": scrape["pod"], "node": node, "host_network": "true"}
        yield f"kube_pod_info{_braced(_scrape('kube-state-metrics', 'monitoring') | where)} 1x400"
    elif metric.startswith("certmanager_"):
        scrape = _scrape("cert-manager", "cert-manager")
        yield _series(found, scrape | {f"exported_{k}" if k in scrape else k: v for k, v in own.items()})
    else:
        yield _series(found, {"container": "exporter", "endpoint": "http-metrics"} | own)


def _scrape(job: str, namespace: str, node: str = "n0") -> dict[str, str]:
    """The labels that the Prometheus operator gives to the series of a Service's pod."""
    where = {"namespace": namespace, "service": f"kps-{job}", "pod": f"kps-{job}-{node}", "container": job}
    return {"job": job, "instance": f"10.0.0.{node[1:]}:9100", "endpoint": "http-metrics"} | where


def _series(found: re.Match[str], labels: dict[str, str]) -> str:
    return f"{found['metric']}{_braced(labels)} {found['values']}"


def _braced(labels: dict[str, str]) -> str:
    return "{" + ",".join(f'{label}="{value}"' for label, value in sorted(labels.items())) + "}"
