"""Container images without a registry: made of this machine's files, and loaded into the node's containerd."""

import hashlib
import io
import json
import re
import shutil
import subprocess
import tarfile
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from e2e.cluster.parts.layout import CONTAINERD_SOCKET, ClusterError, cache_folder, module_bin, run
from e2e.cluster.parts.progress import step, watch
from tests import conda
from tests.controlplane import debian

BUSYBOX, PYTHON = "docker.io/local/busybox:1", "docker.io/local/python:3.11"
# Built locally under its upstream name, so that standard manifests work.
PAUSE = "registry.k8s.io/pause:3.10"
COREDNS, KUBE_STATE_METRICS = "docker.io/local/coredns:1", "docker.io/local/kube-state-metrics:2"
METRICS_SERVER = "docker.io/local/metrics-server:1"
# Locally built images take these names, because there is no registry. Test workloads use Debian's own Python packages.
PYTHON_BASE = "docker.io/library/python:3.11-slim-bookworm"
OPERATOR_BASE = "docker.io/library/python:3.15-slim-bookworm"

_PAUSE_C, _BUSYBOX_SH = Path(__file__).with_name("pause.c"), Path(__file__).with_name("busybox.sh")
_CERTIFICATES = Path("/etc/ssl/certs/ca-certificates.crt")
_PIP_CONFIGURATION = Path("/etc/pip.conf")
_LOADER = "/lib64/ld-linux-x86-64.so.2"
_SUITE = "bookworm"
_PYTHON_PACKAGES = "python3,python3-venv,ca-certificates"
_DEFAULT_PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


@dataclass(frozen=True)
class Contents:
    """The files, symlinks and entry point of a single-layer image."""

    entrypoint: Sequence[str]
    files: dict[str, Path] = field(default_factory=dict)
    links: dict[str, str] = field(default_factory=dict)
    folders: Sequence[str] = ()
    user: str = ""
    command: Sequence[str] = ()


def ensure(name: str) -> None:
    """Make and load one of the cluster's own images unless the node has it."""
    if name not in loaded():
        with step(f"image {name}"), tempfile.TemporaryDirectory() as scratch:
            if name == PYTHON:
                load(_python_archive())
                return
            archive = Path(scratch) / "image.tar"
            pack(archive, name, contents_of(name, Path(scratch)))
            load(archive)


def loaded() -> set[str]:
    """Return the names of the node's images."""
    return set(_ctr("images", "list", "--quiet").split())


def load(archive: Path) -> None:
    """Load an archive as `docker save` or `buildah push` write it, under the names that it carries."""
    _ctr("images", "import", str(archive))


def tag(name: str, alias: str) -> None:
    """Give one of the node's images a second name."""
    _ctr("images", "tag", "--force", name, alias)


def derive(base: str, name: str, files: Mapping[str, Path]) -> None:
    """Add a layer with the files to one of the node's images. Unlike a build, this does not copy the other layers."""
    digest = _ctr("images", "list", f"name=={base}").splitlines()[1].split()[2]
    manifest = json.loads(_ctr("content", "get", digest))
    config = json.loads(_ctr("content", "get", manifest["config"]["digest"]))
    members = {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}'}

    def add_blob(data: bytes, media_type: str) -> dict[str, object]:
        checksum = hashlib.sha256(data).hexdigest()
        members[f"blobs/sha256/{checksum}"] = data
        return {"mediaType": media_type, "digest": f"sha256:{checksum}", "size": len(data)}

    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as tar:
        for path, source in files.items():
            _add(tar, path, source=source, mode=0o644)
    manifest["layers"].append(add_blob(layer.getvalue(), "application/vnd.docker.image.rootfs.diff.tar"))
    config["rootfs"]["diff_ids"].append(manifest["layers"][-1]["digest"])
    config["history"].append({"created_by": "incident-commander e2e/cluster"})
    manifest["config"] = add_blob(json.dumps(config).encode(), manifest["config"]["mediaType"])
    entry = add_blob(json.dumps(manifest).encode(), manifest["mediaType"])
    index = {"schemaVersion": 2, "manifests": [{**entry, "annotations": {"io.containerd.image.name": name}}]}
    with tempfile.TemporaryDirectory() as scratch:
        _write_tar(archive := Path(scratch) / "image.tar", {**members, "index.json": json.dumps(index).encode()})
        load(archive)


def build(context: Path, dockerfile: Path | None, name: str, arguments: Sequence[str] = ()) -> None:
    """Build a Dockerfile with buildah, from base images of this machine only. ``arguments``: ``NAME=VALUE``."""
    with step("Debian packages for building images"):
        debian.install(["buildah"])
    recipe = dockerfile or context / "Dockerfile"
    if PYTHON_BASE in recipe.read_text() and not is_in_buildah(PYTHON_BASE):
        archive = _python_archive()
        with step(f"base image {PYTHON_BASE}"):
            watch(["buildah", "pull", "--quiet", f"docker-archive:{archive}:{PYTHON_BASE}"])
    if OPERATOR_BASE in recipe.read_text():
        ensure_operator_base()
    with step(f"building {name}"):
        command = ["buildah", "build", "--isolation=chroot", "--layers", *list_build_flags(), f"--tag={name}"]
        command += [f"--build-arg={argument}" for argument in arguments]
        if subprocess.run([*command, f"--file={recipe}", str(context)], check=False, stdout=2).returncode:
            raise ClusterError(f"cannot build {name}; see buildah's output above")


def ensure_operator_base() -> None:
    """Build the operator's base image unless buildah has it: the minimal Debian, and conda-forge's Python."""
    if shutil.which("buildah") and is_in_buildah(OPERATOR_BASE):
        return
    try:
        with step("Python 3.15 from conda-forge"):
            prefix = conda.install_packages("python=3.15")
    except FileNotFoundError as error:
        raise ClusterError(str(error)) from error
    with tempfile.TemporaryDirectory() as scratch:
        shutil.copytree(prefix, Path(scratch, "prefix"), symlinks=True)
        # Its OpenSSL would look for certificates in the original prefix.
        recipe = f"FROM {PYTHON_BASE}\nCOPY prefix /usr/local\nENV SSL_CERT_FILE={_CERTIFICATES}\n"
        Path(scratch, "Dockerfile").write_text(recipe)
        build(Path(scratch), None, OPERATOR_BASE)


def list_build_flags() -> list[str]:
    """Return the flags with which buildah or Podman builds without a registry."""
    # pip may need the host's index configuration and CA certificates.
    volumes = [f"--volume={path}:{path}:ro" for path in (_CERTIFICATES.parent, _PIP_CONFIGURATION) if path.exists()]
    return ["--network=host", "--pull-never", *volumes]


def find_libraries(*binaries: Path) -> dict[str, Path]:
    """Return the loader and the shared libraries that the binaries need, by their path in an image."""
    # conda-forge's Go binaries name the loader, although ldd calls them static.
    paths = [_LOADER, *re.findall(r"(/\S+) \(0x", run(["ldd", *map(str, binaries)]))]
    return {path.lstrip("/"): Path(path) for path in paths}


def load_from_buildah(name: str) -> None:
    """Load an image that buildah (or podman) has on this machine. Raises ClusterError when it has none of that name."""
    with step(f"loading {name}"), tempfile.TemporaryDirectory() as scratch:
        archive = Path(scratch) / "image.tar"
        watch(["buildah", "push", "--quiet", name, f"docker-archive:{archive}:{name}"])
        load(archive)


def pack(archive: Path, name: str, contents: Contents) -> None:
    """Write an image with one layer as `docker save` would. The same contents give the same image."""
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as tar:
        for folder in contents.folders:
            _add(tar, folder, kind=tarfile.DIRTYPE, mode=0o1777 if folder == "tmp" else 0o755)
        for path, source in contents.files.items():
            _add(tar, path, source=source, mode=0o755 if source.stat().st_mode & 0o100 else 0o644)
        for path, target in contents.links.items():
            _add(tar, path, kind=tarfile.SYMTYPE, target=target)
    _write_archive(archive, [name], layer.getvalue(), contents)


def _write_archive(archive: Path, names: Sequence[str], layer: bytes, contents: Contents) -> None:
    digest = hashlib.sha256(layer).hexdigest()
    config = {
        "architecture": "amd64",
        "os": "linux",
        "config": {
            "Entrypoint": list(contents.entrypoint),
            "Cmd": list(contents.command),
            "User": contents.user,
            "Env": [_DEFAULT_PATH],
        },
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
        "history": [{"created_by": "incident-commander e2e/cluster"}],
    }
    config_text = json.dumps(config).encode()
    config_name = f"{hashlib.sha256(config_text).hexdigest()}.json"
    manifest = [{"Config": config_name, "RepoTags": list(names), "Layers": [f"{digest}/layer.tar"]}]
    members = {config_name: config_text, f"{digest}/layer.tar": layer, "manifest.json": json.dumps(manifest).encode()}
    _write_tar(archive, members)


def _write_tar(archive: Path, members: Mapping[str, bytes]) -> None:
    with tarfile.open(archive, "w") as tar:
        for path, data in members.items():
            member = tarfile.TarInfo(path)
            member.size = len(data)
            tar.addfile(member, io.BytesIO(data))


def _add(
    tar: tarfile.TarFile,
    path: str,
    *,
    source: Path | None = None,
    kind: bytes = tarfile.REGTYPE,
    mode: int = 0o777,
    target: str = "",
) -> None:
    member = tarfile.TarInfo(path)
    member.type, member.mode, member.linkname = kind, mode, target
    data = source.read_bytes() if source else b""
    member.size = len(data)
    tar.addfile(member, io.BytesIO(data))


def contents_of(name: str, scratch: Path) -> Contents:
    """Return the contents of one of the cluster's own images. Compiled files are written to ``scratch``."""
    if name == PAUSE:
        program = scratch / "pause"
        run(["cc", "-Os", "-static", "-o", str(program), str(_PAUSE_C)])
        return Contents(["/pause"], {"pause": program})
    if name == BUSYBOX:
        busybox = _busybox()
        applets = run([str(busybox), "--list"]).split()
        links = {f"bin/{applet}": "busybox" for applet in applets if applet != "busybox"}
        return Contents(
            [], {"bin/busybox": busybox}, links, ["bin", "tmp", "etc", "root", "home", "var"], command=["sh"]
        )
    module = {COREDNS: "coredns", KUBE_STATE_METRICS: "kube-state-metrics", METRICS_SERVER: "metrics-server"}[name]
    return Contents([f"/{module}"], {module: module_bin(module) / module}, folders=["tmp"], user="65532:65532")


def _busybox() -> Path:
    """Return the cached BusyBox binary, building it on first use (about 1 min)."""
    program = cache_folder() / "images" / "busybox-1.35"
    if not program.exists():
        with step("Debian packages for building busybox"):
            debian.install(["gcc", "libc6-dev", "make", "bzip2"])
        program.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=program.parent) as scratch, step("building busybox (≈ 1 min)"):
            watch(["sh", str(_BUSYBOX_SH), scratch])
            (Path(scratch) / "busybox").replace(program)
    return program


def _python_archive() -> Path:
    """Return the cached archive of a minimal Debian with Python 3.11, building it on first use (about 1 min)."""
    archive = cache_folder() / "images" / "python-3.11.tar"
    if archive.exists():
        return archive
    with step("Debian packages for the Python image"):
        debian.install(["debootstrap"])
    archive.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=archive.parent) as scratch, step("a minimal Debian with Python (≈ 1 min)"):
        root = Path(scratch) / "root"
        watch(["debootstrap", "--variant=minbase", f"--include={_PYTHON_PACKAGES}", _SUITE, str(root)])
        for rubbish in ("var/cache/apt/archives", "var/lib/apt/lists", "usr/share/doc", "usr/share/locale"):
            shutil.rmtree(root / rubbish, ignore_errors=True)
        (root / "usr/bin/python").symlink_to("python3")
        layer = io.BytesIO()
        with tarfile.open(fileobj=layer, mode="w") as tar:
            tar.add(root, arcname=".")
        unfinished = Path(scratch) / "image.tar"
        _write_archive(unfinished, [PYTHON, PYTHON_BASE], layer.getvalue(), Contents([], command=["python3"]))
        unfinished.replace(archive)
    return archive


def is_in_buildah(name: str) -> bool:
    """Return True if the image is in buildah's storage, which Podman shares."""
    command = ["buildah", "inspect", "--type=image", name]
    return subprocess.run(command, check=False, capture_output=True).returncode == 0


def _ctr(*arguments: str) -> str:
    return run(["ctr", "--address", str(CONTAINERD_SOCKET), "--namespace", "k8s.io", *arguments])
