"""Builds and loads the images of the reference stack."""

import shutil
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from e2e.cluster.parts import images, layout
from e2e.cluster.parts.progress import step, watch
from e2e.reference.cases import HERE, Case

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


def load_case_images(cases: Sequence[Case]) -> None:
    """Load the applications' images in alphabetical order, then the releases that the faults deploy."""
    for folder in sorted({case.folder.parents[1] / "images" / name for case in cases for name in case.app.images}):
        load_app_image(folder)
    for case in cases:
        for release, instructions in (case.app.releases | case.fault.releases).items():
            _load_release(f"docker.io/local/reference-{release}", instructions)
        for version, scripts in case.fault.edits.items():
            _load_edited_release(case.folder.parents[1] / "images" / case.app.images[0], version, scripts)


def _load_edited_release(folder: Path, version: str, scripts: Mapping[str, str]) -> None:
    repository = f"docker.io/local/reference-{folder.name}"
    with tempfile.TemporaryDirectory() as scratch:
        for name, script in scripts.items():
            source = folder / "app" / name
            if (text := layout.run(["sed", script, str(source)])) == source.read_text():
                raise layout.ClusterError(f"release {version} does not change {source}; correct its sed script")
            Path(scratch, name).write_text(text)
        images.derive(f"{repository}:1", f"{repository}:{version}", {f"app/{n}": Path(scratch, n) for n in scripts})


def _load_release(name: str, instructions: str) -> None:
    if name not in images.loaded():
        with tempfile.TemporaryDirectory() as context:
            Path(context, "Dockerfile").write_text(f"FROM {name.partition(':')[0]}:1\n{instructions}\n")
            images.build(Path(context), None, name)
        images.load_from_buildah(name)


def load_app_image(folder: Path, prefix: str = "reference-") -> None:
    """Build the folder's Dockerfile unless the node has its image, and tag it as releases 1 and 2."""
    repository = f"docker.io/local/{prefix}{folder.name}"
    if f"{repository}:1" not in images.loaded():
        with tempfile.TemporaryDirectory() as context:
            shutil.copy(HERE / "noise", context)
            shutil.copytree(folder, context, dirs_exist_ok=True)
            if (folder / "prepare").exists():
                with step(f"files for {repository}"):
                    watch([str(folder / "prepare"), context])
            images.build(Path(context), None, f"{repository}:1")
        images.load_from_buildah(f"{repository}:1")
    images.tag(f"{repository}:1", f"{repository}:2")
