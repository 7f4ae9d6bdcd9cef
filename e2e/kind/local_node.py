"""Builds a kind node image from Debian packages, conda-forge and Go modules, for machines without a registry.

The image goes into buildah's storage, which Podman shares. Needs root on Debian (amd64), Go, and micromamba or conda.
"""

import argparse
import hashlib
import json
import os
import platform
import resource
import shutil
import sys
import tempfile
from pathlib import Path

from e2e.cluster.parts import commands, images, layout
from e2e.cluster.parts.layout import ClusterError, run
from e2e.cluster.parts.progress import step, watch
from e2e.harness.cluster import WORKLOAD_IMAGE
from e2e.trial import images as trial_images
from e2e.trial import preload
from tests import conda
from tests.controlplane import debian

KUBERNETES = "1.34.3"
"""Kubernetes 1.35 refuses cgroup v1 by default."""
_RECIPE = Path(__file__).with_name("node")
_MODULES = layout.HERE / "modules"
_PACKAGES = ["aardvark-dns", "buildah", "gcc", "iptables", "libc6-dev", "netavark", "podman", "runc"]
_IPTABLES = Path("/usr/sbin/xtables-nft-multi")
_MAX_ULIMIT = 30000


def find_folder() -> Path:
    """Return the cache directory with kind, kubectl, Helm and Podman's configuration."""
    return layout.cache_folder() / "kind-node"


def compute_name() -> str:
    """Return the image's name, which changes with its recipe."""
    code = [Path(str(module.__file__)) for module in (sys.modules[__name__], images, preload, trial_images)]
    inputs = [*code, *sorted(_RECIPE.iterdir()), *sorted(_MODULES.glob("*/go.sum"))]
    digest = hashlib.sha256(b"".join(path.read_bytes() for path in inputs)).hexdigest()[:12]
    return f"localhost/incident-commander-node:v{KUBERNETES}-{digest}"


def build_node(arguments: list[str]) -> None:
    """Install what is missing, build the image unless it exists, and print its name. Never runs Podman."""
    argparse.ArgumentParser(prog="python -m e2e.kind.local_node", description=__doc__).parse_args(arguments)
    if (sys.platform, platform.machine(), os.geteuid()) != ("linux", "x86_64", 0):
        raise ClusterError("the local node needs root on Debian (amd64); unset TRY_NODE_IMAGE to use kind's image")
    with step("packages and binaries"):
        try:
            debian.install(_PACKAGES)
            packages = (f"kubernetes-{part}=={KUBERNETES}" for part in ("server", "node", "client"))
            kubernetes = conda.install_packages(*packages) / "bin"
        except (debian.InstallError, FileNotFoundError) as error:
            raise ClusterError(str(error)) from error
        watch([str(layout.HERE / "binaries"), "kind", "helm", "etcd", "coredns", "prometheus", "kube-state-metrics"])
    _prepare_host(kubernetes)
    name = compute_name()
    if not images.is_in_buildah(name):
        with tempfile.TemporaryDirectory(dir=find_folder()) as scratch:
            context = Path(scratch)
            with step("the node's files and images"):
                shutil.copytree(_RECIPE, context, dirs_exist_ok=True)
                _assemble(context / "root", kubernetes, context)
            images.build(context, None, name)
    images.ensure_operator_base()  # Podman builds the operator's image from it.
    print(name)


def _prepare_host(kubernetes: Path) -> None:
    """Link the trial's tools, and write a Podman configuration that only the trial uses."""
    folder = find_folder()
    folder.mkdir(parents=True, exist_ok=True)
    for tool in (kubernetes / "kubectl", *(layout.module_bin(name) / name for name in ("kind", "helm"))):
        (folder / tool.name).unlink(missing_ok=True)
        (folder / tool.name).symlink_to(tool)
    # Podman's defaults exceed the hard limits, which a sandboxed host cannot raise.
    hard = {
        "nofile": resource.getrlimit(resource.RLIMIT_NOFILE)[1],
        "nproc": resource.getrlimit(resource.RLIMIT_NPROC)[1],
    }
    limits = {name: limit if 0 < limit < _MAX_ULIMIT else _MAX_ULIMIT for name, limit in hard.items()}
    ulimits = json.dumps([f"{name}={limit}:{limit}" for name, limit in limits.items()])
    settings = f'[containers]\ndefault_ulimits = {ulimits}\npids_limit = 0\n[network]\nnetwork_backend = "netavark"\n'
    (folder / "containers.conf").write_text(settings)
    Path("/lib/modules").mkdir(exist_ok=True)  # kind mounts it, even if the kernel has no modules.


def _assemble(root: Path, kubernetes: Path, scratch: Path) -> None:
    """Write the files that kind expects in a node, and the archives that the node imports."""
    source = json.loads(run(["go", "-C", str(_MODULES / "kind"), "mod", "download", "-json", "sigs.k8s.io/kind"]))[
        "Dir"
    ]
    shutil.copytree(Path(source, "images/base/files"), root)
    run(["chmod", "-R", "u+w", str(root)])  # Go's module cache is read-only.
    for folder in ("usr/bin", "kind/images"):
        (root / folder).mkdir()
    for binary in ("kubeadm", "kubectl", "kubelet"):
        shutil.copy(kubernetes / binary, root / "usr/bin")
    (root / "kind/version").write_text(f"v{KUBERNETES}\n")
    contents = _describe_control_plane(kubernetes, scratch) | preload.prepare_monitoring()
    contents[WORKLOAD_IMAGE] = images.contents_of(images.BUSYBOX, scratch)
    for number, (name, content) in enumerate(contents.items()):
        images.pack(root / f"kind/images/{number}.tar", name, content)


def _describe_control_plane(kubernetes: Path, scratch: Path) -> dict[str, images.Contents]:
    """Return the contents of kubeadm's images, under the names that it would pull."""
    contents = {images.PAUSE: images.contents_of(images.PAUSE, scratch)}
    for name in run(
        [str(kubernetes / "kubeadm"), "config", "images", "list", f"--kubernetes-version={KUBERNETES}"]
    ).split():
        program = name.rpartition("/")[2].partition(":")[0]
        if program == "pause":
            continue
        path, links = f"usr/local/bin/{program}", {}
        if program.startswith("kube-"):
            files = {path: kubernetes / program} | images.find_libraries(kubernetes / program)
        else:
            files = {path: layout.module_bin(program) / program}
        if program == "kube-proxy":
            extensions = sorted(Path("/usr/lib/x86_64-linux-gnu/xtables").glob("*.so"))
            files |= {str(file.relative_to("/")): file for file in (_IPTABLES, *extensions)}
            files |= images.find_libraries(_IPTABLES, *extensions)
            aliases = (f"{tool}{verb}" for tool in ("iptables", "ip6tables") for verb in ("", "-save", "-restore"))
            links = {f"usr/sbin/{alias}": _IPTABLES.name for alias in aliases}
        contents[name] = images.Contents([f"/{path}"], files, links, ["tmp"])
    return contents


if __name__ == "__main__":
    sys.exit(commands.main(build_node))
