"""Finds kind, kubectl and Helm on PATH, or downloads pinned releases and verifies their checksums."""

import hashlib
import io
import os
import platform
import re
import shutil
import ssl
import tarfile
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import aiohttp
import certifi

from e2e.cluster.parts.layout import cache_folder
from e2e.harness.commands import run
from e2e.harness.waiting import Failure, Teller

_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64", "arm64": "arm64"}
_TIMEOUT = aiohttp.ClientTimeout(connect=30, sock_read=60)


@dataclass(frozen=True)
class Tool:
    """A pinned release. A binary on PATH is used instead if ``version_arguments`` print a ``compatible`` version."""

    name: str
    version: str
    version_arguments: tuple[str, ...]
    compatible: str
    url: str
    sha256: Mapping[str, str]


KIND = Tool(
    "kind",
    "v0.33.0",
    ("version",),
    r"v0\.(3[3-9]|[4-9]\d)\.",  # Earlier releases cannot list clusters with Podman 6.
    "https://github.com/kubernetes-sigs/kind/releases/download/{version}/kind-{system}-{architecture}",
    {
        "darwin-amd64": "5a99f26f57246dc9319dd294803313197a0f34d33c525b3ea8b655db5916ece0",
        "darwin-arm64": "0c8c7dbe5e23594a198b786c4bc13dacc101fa6196b0cb0b23a1ca44e61f4b4f",
        "linux-amd64": "aee6151561422756b764a4ae28e7f44cda5af5a9eead3cc9985112b1de8d8e0d",
        "linux-arm64": "20022bee6cfcd5086cb7234d218e3454e6090022f2a8f55d1fa7fcf42c3867a2",
    },
)
KUBECTL = Tool(
    "kubectl",
    "v1.35.0",
    ("version", "--client"),
    r"v1\.3[4-6]\.",  # kubectl supports a skew of one minor version.
    "https://dl.k8s.io/release/{version}/bin/{system}/{architecture}/kubectl",
    {
        "darwin-amd64": "2447cb78911b10a667202b078eeb30541ec78d1280c3682921dc81607e148d96",
        "darwin-arm64": "cf699c56340dc775230fde4ef84237d27563ea6ef52164c7d078072b586c3918",
        "linux-amd64": "a2e984a18a0c063279d692533031c1eff93a262afcc0afdc517375432d060989",
        "linux-arm64": "58f82f9fe796c375c5c4b8439850b0f3f4d401a52434052f2df46035a8789e25",
    },
)
HELM = Tool(
    "helm",
    "v4.2.0",
    ("version", "--short"),
    r"v4\.(?!2\.1\b)",  # 4.2.1 hangs on hooks: https://github.com/helm/helm/issues/32214
    "https://get.helm.sh/helm-{version}-{system}-{architecture}.tar.gz",
    {
        "darwin-amd64": "1376ea697140e4db316736e760d5a47d12afc1524dce704476ef06fd7fdeddc6",
        "darwin-arm64": "f13f959015447b6bc309f9fd506509926543988a39035c088b52522ec95e2acb",
        "linux-amd64": "97dbeb971be4ac4b27e3839976d9564c0fb35c6f3b1da89dd1e292d236af4096",
        "linux-arm64": "1f8de130dfbd04de64978e7b852a7a547be1404956a366608276d2520b678670",
    },
)


def detect_platform() -> str:
    """Return a platform such as ``darwin-arm64``. Raises ``Failure`` if it is not supported."""
    system, machine = platform.system(), platform.machine()
    if system not in ("Linux", "Darwin") or machine not in _ARCHITECTURES:
        raise Failure(f"{system} on {machine} is not supported; use Linux or macOS on amd64 or arm64")
    return f"{system.lower()}-{_ARCHITECTURES[machine]}"


async def provide(tool: Tool, folder: Path, say: Teller) -> None:
    """Link a compatible binary into ``folder``."""
    binary = await _find_installed(tool, folder) or await _download(tool, say)
    folder.mkdir(parents=True, exist_ok=True)
    (folder / tool.name).unlink(missing_ok=True)
    (folder / tool.name).symlink_to(binary.absolute())


async def _find_installed(tool: Tool, links: Path) -> Path | None:
    search = os.pathsep.join(entry for entry in os.get_exec_path() if Path(entry).resolve() != links.resolve())
    if (binary := shutil.which(tool.name, path=search)) is None:
        return None
    version = await run(binary, *tool.version_arguments, check=False)
    return Path(binary) if re.search(tool.compatible, version.out) else None


async def _download(tool: Tool, say: Teller) -> Path:
    target = detect_platform()
    binary = cache_folder() / f"{tool.name}-{tool.version}-{target}" / tool.name
    if binary.exists():
        return binary
    system, architecture = target.split("-")
    url = tool.url.format(version=tool.version, system=system, architecture=architecture)
    advice = f"Try again, or put {tool.name} {tool.version} on PATH"
    say(f"downloading {url}")
    try:
        content = await _fetch(url)
    except (aiohttp.ClientError, TimeoutError) as error:
        raise Failure(f"cannot download {url}: {error}. {advice}") from error
    if (digest := hashlib.sha256(content).hexdigest()) != tool.sha256[target]:
        raise Failure(f"{url} has SHA-256 {digest}, expected {tool.sha256[target]}; it was discarded. {advice}")
    if url.endswith(".tar.gz"):
        with tarfile.open(fileobj=io.BytesIO(content)) as archive:
            member = archive.extractfile(f"{target}/{tool.name}")
            assert member is not None
            content = member.read()
    binary.parent.mkdir(parents=True, exist_ok=True)
    partial = binary.with_suffix(".partial")
    partial.write_bytes(content)
    partial.chmod(0o755)
    return partial.replace(binary)


async def _fetch(url: str) -> bytes:
    tls = ssl.create_default_context()
    tls.load_verify_locations(certifi.where())  # python.org's build for macOS has no CA certificates.
    async with (
        aiohttp.ClientSession(timeout=_TIMEOUT, trust_env=True, raise_for_status=True) as session,
        session.get(url, ssl=tls) as response,
    ):
        return await response.read()
