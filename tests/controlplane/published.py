"""The published programs of a control plane, pinned by digest: seconds instead of a build of many minutes.

etcd, kube-apiserver and kubectl are in the archives of kubernetes-sigs/controller-tools, whose `envtest-releases.yaml`
lists their digests; they hold no kube-controller-manager, so that comes from the release of Kubernetes itself.
"""

import hashlib
import os
import platform
import queue
import shutil
import tarfile
import tempfile
import threading
import urllib.error
import urllib.request
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO

VERSION = "v1.35.0"
_ENVTEST = "https://github.com/kubernetes-sigs/controller-tools/releases/download"
_KUBERNETES = "https://dl.k8s.io/release"
_ARCHIVES = {
    "linux-amd64": "130369c16f076e724d089189afaede960316f5f5dea6cf57be7a4fc6f09c7734"
    "2893192509790e4056e116e232dff832ed863f5bd55dcb55d38f3ab834828a11",
    "linux-arm64": "e53e2b88398f5b9503e3f074d82a2dcb090c708b34940848607ce658138a5d4a"
    "25962e042ab683ccc026a8a6c90c0be7f658e42dde0887369d73c3b68e2fc86c",
}
"""SHA-512 by platform."""
_CONTROLLER_MANAGERS = {
    "linux-amd64": "d175511887be863be36c5b7ef7e859d22f08bd0e80cebca628edd48f0171c3f7",
    "linux-arm64": "2cc00a6bd20db30272701922d84ab19927e1cca924f1025562de68bc7f71a2a7",
}
"""SHA-256 by platform."""
_ANSWER_SECONDS = 5.0
_STALLED_SECONDS = 20.0


class NotFetched(Exception):
    """The programs could not be fetched; the message says which, and why."""


@dataclass(frozen=True)
class File:
    """A file to fetch: a program, or an archive (.tar.gz) of programs."""

    url: str
    algorithm: str
    digest: str
    programs: tuple[str, ...]


def here() -> str:
    """This machine as the archives call it, for example `linux-amd64`."""
    machine = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())
    return f"{platform.system().lower()}-{machine}"


def files() -> Sequence[File]:
    """What to fetch for this machine; nothing where nothing is published, or where the user wants none.

    ENVTEST_RELEASES and KUBERNETES_RELEASES name mirrors of the two places; empty means: fetch nothing.
    """
    envtest = os.environ.get("ENVTEST_RELEASES", _ENVTEST).rstrip("/")
    kubernetes = os.environ.get("KUBERNETES_RELEASES", _KUBERNETES).rstrip("/")
    system = here()
    if not envtest or not kubernetes or system not in _ARCHIVES:
        return ()
    archive = f"{envtest}/envtest-{VERSION}/envtest-{VERSION}-{system}.tar.gz"
    manager = f"{kubernetes}/{VERSION}/bin/{system.replace('-', '/')}/kube-controller-manager"
    return (
        File(archive, "sha512", _ARCHIVES[system], ("etcd", "kube-apiserver", "kubectl")),
        File(manager, "sha256", _CONTROLLER_MANAGERS[system], ("kube-controller-manager",)),
    )


def fetch(
    wanted: Sequence[File], folder: Path, progress: Callable[[str], None], *, answer_seconds: float = _ANSWER_SECONDS
) -> None:
    """Put the programs of all files into the folder, or leave nothing. Raises NotFetched.

    A place that does not answer within `answer_seconds` (its name included) counts as out of reach.
    """
    folder.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=folder.parent, prefix=".fetching-") as scratch:
        complete = Path(scratch) / folder.name
        complete.mkdir()
        for file in wanted:
            progress(f"fetching {', '.join(file.programs)}: {file.url}")
            try:
                _fetch(file, complete, Path(scratch) / "file", answer_seconds)
            except (OSError, tarfile.TarError) as error:
                raise NotFetched(f"{file.url}: {error}") from error
        shutil.rmtree(folder, ignore_errors=True)
        complete.replace(folder)


def _fetch(file: File, folder: Path, scratch: Path, answer_seconds: float) -> None:
    with _opened(file.url, answer_seconds) as answer, scratch.open("wb") as target:
        shutil.copyfileobj(answer, target, 1 << 20)
    with scratch.open("rb") as whole:
        found = hashlib.file_digest(whole, file.algorithm).hexdigest()
    if found != file.digest:
        raise NotFetched(f"{file.url} has the {file.algorithm} {found}, and {file.digest} is expected: not used")
    if file.url.endswith(".tar.gz"):
        with tarfile.open(scratch) as archive:
            members = {Path(member.name).name: member for member in archive if member.isfile()}
            for program in file.programs:
                content = archive.extractfile(members[program]) if program in members else None
                if content is None:
                    raise NotFetched(f"{file.url} has no {program}")
                with (folder / program).open("wb") as target:
                    shutil.copyfileobj(content, target, 1 << 20)
    else:
        scratch.replace(folder / file.programs[0])
    for program in file.programs:
        (folder / program).chmod(0o755)


def _opened(url: str, seconds: float) -> IO[bytes]:
    """The answer; in a thread, since looking up a name knows no time-out."""
    answers: queue.SimpleQueue[IO[bytes] | OSError] = queue.SimpleQueue()

    def ask() -> None:
        try:
            answers.put(urllib.request.urlopen(url, timeout=_STALLED_SECONDS))
        except OSError as error:
            answers.put(error)

    threading.Thread(target=ask, daemon=True).start()
    try:
        answer = answers.get(timeout=seconds)
    except queue.Empty:
        raise TimeoutError(f"no answer within {seconds:.0f} s") from None
    if isinstance(answer, OSError):
        if isinstance(answer, urllib.error.HTTPError):
            answer.close()
        raise answer
    return answer
