"""Loads the trial's images into the running local cluster, which has no registry. Needs root.

The monitoring images are made from local binaries and take their upstream names.
"""

import sys
import tempfile
from pathlib import Path

from e2e.cluster.parts import commands, layout
from e2e.cluster.parts import images as node
from e2e.harness.cluster import WORKLOAD_IMAGE
from e2e.trial import images
from tests.controlplane import debian


def preload(_arguments: list[str]) -> None:
    for build in images.BUILDS:
        node.build(build.context, None, build.name, build.arguments)
        node.load_from_buildah(build.name)
    load_monitoring()
    node.tag(node.BUSYBOX, WORKLOAD_IMAGE)


def load_monitoring() -> None:
    for name, contents in prepare_monitoring().items():
        with tempfile.TemporaryDirectory() as scratch:
            archive = Path(scratch, "image.tar")
            node.pack(archive, name, contents)
            node.load(archive)


def prepare_monitoring() -> dict[str, node.Contents]:
    """Install the monitoring stack's binaries, and return the contents of its images by name."""
    layout.run([str(layout.HERE / "binaries"), "prometheus", "kube-state-metrics"])
    debian.install(["prometheus-alertmanager"])
    alertmanager = Path("/usr/bin/prometheus-alertmanager")
    templates = {str(path.relative_to("/")): path for path in Path("/usr/share/prometheus/alertmanager").glob("*.tmpl")}
    return {
        images.ALERTMANAGER: _describe(alertmanager, node.find_libraries(alertmanager) | templates),
        images.PROMETHEUS: _describe(layout.module_bin("prometheus") / "prometheus", {}),
        images.KUBE_STATE_METRICS: _describe(layout.module_bin("kube-state-metrics") / "kube-state-metrics", {}),
    }


def _describe(binary: Path, dependencies: dict[str, Path]) -> node.Contents:
    return node.Contents([f"/{binary.name}"], {binary.name: binary} | dependencies, user="65534:65534")


if __name__ == "__main__":
    sys.exit(commands.main(preload))
