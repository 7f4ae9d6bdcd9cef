"""Loads the trial's images into the running local cluster, which has no registry. Needs root.

The monitoring images are made from local binaries and take their upstream names.
"""

from __future__ import annotations

import re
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
    layout.run([str(layout.HERE / "binaries"), "prometheus", "kube-state-metrics"])
    debian.install(["prometheus-alertmanager"])
    alertmanager = Path("/usr/bin/prometheus-alertmanager")
    libraries = map(Path, re.findall(r"/\S+", layout.run(["ldd", str(alertmanager)])))
    _load(images.ALERTMANAGER, alertmanager, *libraries, *Path("/usr/share/prometheus/alertmanager").glob("*.tmpl"))
    _load(images.PROMETHEUS, layout.module_bin("prometheus") / "prometheus")
    _load(images.KUBE_STATE_METRICS, layout.module_bin("kube-state-metrics") / "kube-state-metrics")


def _load(name: str, binary: Path, *dependencies: Path) -> None:
    files = {binary.name: binary} | {str(path.relative_to("/")): path for path in dependencies}
    with tempfile.TemporaryDirectory() as scratch:
        archive = Path(scratch, "image.tar")
        node.pack(archive, name, node.Contents([f"/{binary.name}"], files, user="65534:65534"))
        node.load(archive)


if __name__ == "__main__":
    sys.exit(commands.main(preload))
