"""The images that the trial pulls and builds."""

from dataclasses import dataclass
from pathlib import Path

from e2e.harness.manifests import ROOT

PROMETHEUS = "quay.io/prometheus/prometheus:v3.13.1"
ALERTMANAGER = "quay.io/prometheus/alertmanager:v0.33.1"
KUBE_STATE_METRICS = "registry.k8s.io/kube-state-metrics/kube-state-metrics:v2.20.0"
GRAFANA = "docker.io/grafana/grafana:13.2.2"
# Docker and Podman both retain the localhost prefix, and no public registry can serve these names.
OPERATOR = "localhost/incident-commander:trial"
HEALTHY_SHOP, FAILING_SHOP, CRASHING_SHOP = (f"localhost/shop:{release}" for release in ("1.0.0", "1.1.0", "1.2.0"))


@dataclass(frozen=True)
class Build:
    """An image, its build context and its ``NAME=VALUE`` build arguments."""

    name: str
    context: Path
    arguments: tuple[str, ...] = ()


BUILDS = (
    Build(OPERATOR, ROOT),
    *(
        Build(name, ROOT / "e2e" / "images" / "shop", (f"RELEASE={name.rpartition(':')[2]}",))
        for name in (HEALTHY_SHOP, FAILING_SHOP, CRASHING_SHOP)
    ),
)
