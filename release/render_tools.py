"""Install Helm and Kustomize into the image.

`python -m release.render_tools install PREFIX` downloads them, and `... sbom FILE` adds them to a CycloneDX SBOM.
"""

import hashlib
import importlib
import io
import json
import platform
import sys
import tarfile
import zipfile
from collections.abc import Iterator
from pathlib import Path
from urllib.request import urlopen

HELM, KUSTOMIZE = "4.2.0", "5.8.1"
_CONDA = "https://conda.anaconda.org/conda-forge/linux-64"
_KUSTOMIZE_RELEASE = f"https://github.com/kubernetes-sigs/kustomize/releases/download/kustomize%2Fv{KUSTOMIZE}"
# URL and SHA-256. For x86_64, these are the builds that the tests run.
DOWNLOADS = {
    "x86_64": {
        "helm": (
            f"{_CONDA}/kubernetes-helm-{HELM}-h519d9b9_0.conda",
            "3ffe57d53a8e727ac8c896efad0c2cd334bda2aa9d79332a0b63beccbbff693b",
        ),
        "kustomize": (
            f"{_CONDA}/kustomize-{KUSTOMIZE}-ha8f183a_0.conda",
            "be2209a7226f840c39efa6a794706dbabcea5638fa4c31c658b513a95d3c8856",
        ),
    },
    "aarch64": {
        "helm": (
            f"https://get.helm.sh/helm-v{HELM}-linux-arm64.tar.gz",
            "1f8de130dfbd04de64978e7b852a7a547be1404956a366608276d2520b678670",
        ),
        "kustomize": (
            f"{_KUSTOMIZE_RELEASE}/kustomize_v{KUSTOMIZE}_linux_arm64.tar.gz",
            "0953ea3e476f66d6ddfcd911d750f5167b9365aa9491b2326398e289fef2c142",
        ),
    },
}


def install_tool(prefix: Path, tool: str, url: str, sha256: str) -> None:
    """Verify a download, and extract its binary and licence texts."""
    with urlopen(url, timeout=120) as response:
        archive = response.read()
    if hashlib.sha256(archive).hexdigest() != sha256:
        sys.exit(f"{url} does not match its pinned checksum")
    binary = prefix / "bin" / tool
    for name, content in _iter_files(archive):
        if name.startswith("info/licenses/") or Path(name).name == "LICENSE":
            target = prefix / "licenses" / tool / name.removeprefix("info/licenses/")
        elif name in (tool, f"bin/{tool}", f"linux-arm64/{tool}"):
            target = binary
        else:
            continue
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_bytes(content)
    binary.chmod(0o755)


def _iter_files(archive: bytes) -> Iterator[tuple[str, bytes]]:
    if archive.startswith(b"PK"):  # a conda package: tar.zst archives in a zip file
        zstandard = importlib.import_module("zstandard")  # only the image's build environment has it
        with zipfile.ZipFile(io.BytesIO(archive)) as package:
            for name in package.namelist():
                if name.endswith(".tar.zst"):
                    yield from _iter_files(zstandard.open(package.open(name)).read())
        return
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        for member in tar:
            if member.isfile() and (file := tar.extractfile(member)):
                yield member.name, file.read()


def add_to_sbom(path: Path) -> None:
    """List both tools as components."""
    sbom = json.loads(path.read_text())
    for module, version in (("helm.sh/helm/v4", HELM), ("sigs.k8s.io/kustomize/kustomize/v5", KUSTOMIZE)):
        component = {
            "type": "application",
            "name": module,
            "version": version,
            "purl": f"pkg:golang/{module}@v{version}",
        }
        sbom["components"].append({**component, "licenses": [{"license": {"id": "Apache-2.0"}}]})
    path.write_text(json.dumps(sbom, indent=2) + "\n")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["install", directory]:
            if platform.machine() not in DOWNLOADS:
                sys.exit(f"no Helm and Kustomize are pinned for {platform.machine()}; build with RENDER_TOOLS=false")
            for name, download in DOWNLOADS[platform.machine()].items():
                install_tool(Path(directory), name, *download)
        case ["sbom", file]:
            add_to_sbom(Path(file))
        case _:
            sys.exit(__doc__)
