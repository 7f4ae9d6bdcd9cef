"""Builders for release artefacts. The wheel and the chart are reproducible byte for byte."""

import gzip
import hashlib
import os
import re
import shutil
import subprocess
import sys
import tarfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from charts.helm import HelmError, helm
from release.npm_sbom import add_npm_packages
from release.pages import REQUIRE_PAGES
from release.source import ReleaseError, Source

NAME = "incident-commander"
CHECKSUMS = "SHA256SUMS"


def wheel(source: Source, to: Path) -> Path:
    """Build the Python wheel."""
    _build_package("wheel", source, to)
    return to / f"{NAME.replace('-', '_')}-{source.version}-py3-none-any.whl"


def sdist(source: Source, to: Path) -> Path:
    """Build the source distribution. It includes the built pages, so installing it needs no Node.js."""
    _build_package("sdist", source, to)
    return to / f"{NAME.replace('-', '_')}-{source.version}.tar.gz"


def _build_package(target: str, source: Source, to: Path) -> None:
    env = {"SOURCE_DATE_EPOCH": str(source.seconds), REQUIRE_PAGES: "1"}
    _run([sys.executable, "-m", "hatchling", "build", f"--target={target}", f"--directory={to}"], source.folder, env)


def set_default_registry(source: Source, registry: str) -> None:
    """Make the exported chart pull its image from ``registry``, keeping the comments in values.yaml."""
    if not re.fullmatch(r"[a-z0-9.-]+(:\d+)?(/[a-z0-9._-]+)*", registry):
        raise ReleaseError(f"invalid registry {registry!r}: use a lowercase host and path, such as ghcr.io/acme")
    path = source.folder / "charts" / NAME / "values.yaml"
    path.write_text(path.read_text().replace(f"  repository: {NAME}\n", f"  repository: {registry}/{NAME}\n"))


def chart(source: Source, to: Path) -> Path:
    """Package the Helm chart and normalise its timestamps, which Helm before 4.3 cannot do."""
    archive = to / f"{NAME}-{source.version}.tgz"
    with TemporaryDirectory() as scratch:
        try:
            helm("package", str(source.folder / "charts" / NAME), "--destination", scratch)
        except HelmError as error:
            raise ReleaseError(str(error)) from error
        without_times(Path(scratch) / archive.name, archive, source.seconds)
    return archive


def without_times(packed: Path, to: Path, seconds: int) -> None:
    """Repack an archive with every modification time set to ``seconds``."""
    with (
        tarfile.open(packed) as old,
        to.open("wb") as file,
        gzip.GzipFile(fileobj=file, filename="", mode="wb", mtime=seconds) as text,
        tarfile.open(fileobj=text, mode="w", format=tarfile.GNU_FORMAT) as new,
    ):
        for member in old:
            member.mtime, member.pax_headers = seconds, {}
            new.addfile(member, old.extractfile(member))


def sbom(source: Source, to: Path) -> Path:
    """Generate a CycloneDX SBOM of the wheel and its locked Python and npm dependencies."""
    path = to / f"{NAME}-{source.version}.cdx.json"
    wheel_path = wheel(source, to)
    uv = Path(sys.executable).with_name("uv")
    with TemporaryDirectory() as scratch:
        tools, application = Path(scratch) / "tools", Path(scratch) / "application"
        for environment, lock in ((tools, "image.txt"), (application, "base.txt")):
            _run([uv, "venv", "--quiet", f"--python={sys.executable}", environment])
            python = f"--python={environment}/bin/python"
            _run([uv, "pip", "sync", "--quiet", python, "--require-hashes", source.folder / "requirements" / lock])
        wheel_args = [f"--find-links={wheel_path.parent}", f"{NAME}=={source.version}"]
        _run([uv, "pip", "install", "--quiet", python, "--no-deps", "--no-index", *wheel_args])
        pyproject = f"--pyproject={source.folder / 'pyproject.toml'}"
        output = ["--output-reproducible", f"--output-file={path}"]
        _run([tools / "bin" / "cyclonedx-py", "environment", pyproject, *output, application / "bin" / "python"])
    add_npm_packages(path, source.folder / "console" / "package-lock.json")
    return path


def image(source: Source, to: Path) -> Path:
    """Build the image and export it for `docker load` or `ctr images import`. The builder keeps its copy."""
    archive, name = to / f"{NAME}-{source.version}-image.tar", f"{NAME}:{source.version}"
    labels = f"IMAGE_ARGS=VERSION={source.version} REVISION={source.commit}"
    _run(["make", "image", f"IMAGE={name}", labels], source.folder)
    archive.unlink(missing_ok=True)  # buildah cannot write to an existing archive
    if shutil.which("docker") and not subprocess.run(["docker", "info"], capture_output=True, check=False).returncode:
        _run(["docker", "save", f"--output={archive}", name])
    else:
        _run(["buildah", "push", "--quiet", name, f"docker-archive:{archive}:{name}"])
    return archive


def checksums(to: Path) -> Path:
    """Write a checksum file for `sha256sum --check`."""
    path = to / CHECKSUMS
    lines = []
    for file in sorted(to.iterdir()):
        if file != path:
            with file.open("rb") as content:
                lines.append(f"{hashlib.file_digest(content, 'sha256').hexdigest()}  {file.name}\n")
    path.write_text("".join(lines))
    return path


def _run(command: Sequence[str | Path], folder: Path | None = None, env: Mapping[str, str] | None = None) -> None:
    """Run a command with its output on stderr. Raises ReleaseError if it fails."""
    if subprocess.run(command, cwd=folder, env={**os.environ, **(env or {})}, stdout=2, check=False).returncode:
        raise ReleaseError(f"`{' '.join(map(str, command[:4]))} ...` failed; see its output above")
