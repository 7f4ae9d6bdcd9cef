"""Builds and loads the images of the reference stack."""

from __future__ import annotations

import shutil
import tempfile
from pathlib import Path

from e2e.cluster.parts import images, layout
from e2e.cluster.parts.progress import step, watch

RELOADER_IMAGE = "docker.io/local/prometheus-config-reloader:1"
_MONITORING_IMAGES = {
    "docker.io/local/prometheus:3": ("prometheus", "prometheus"),
    RELOADER_IMAGE: ("prometheus-operator", "prometheus-config-reloader"),
}


def load_monitoring_images() -> None:
    """Compile Prometheus and its operator unless cached, and load their images."""
    with step("binaries: prometheus, prometheus-operator"):
        watch([str(layout.HERE / "binaries"), "prometheus", "prometheus-operator"])
    for name in _MONITORING_IMAGES.keys() - images.loaded():
        module, program = _MONITORING_IMAGES[name]
        files = {f"bin/{program}": layout.module_bin(module) / program}
        with step(f"image {name}"), tempfile.TemporaryDirectory() as scratch:
            archive = Path(scratch) / "image.tar"
            images.pack(archive, name, images.Contents([f"/bin/{program}"], files, folders=["bin", "tmp"]))
            images.load(archive)


def load_app_image(folder: Path) -> None:
    """Build the folder's Dockerfile unless the node has its image, and tag it as releases 1 and 2."""
    repository = f"docker.io/local/reference-{folder.name}"
    if f"{repository}:1" not in images.loaded():
        with tempfile.TemporaryDirectory() as context:
            shutil.copytree(folder, context, dirs_exist_ok=True)
            if (folder / "prepare").exists():
                with step(f"files for {repository}"):
                    watch([str(folder / "prepare"), context])
            images.build(Path(context), None, f"{repository}:1")
        images.load_from_buildah(f"{repository}:1")
    images.tag(f"{repository}:1", f"{repository}:2")
