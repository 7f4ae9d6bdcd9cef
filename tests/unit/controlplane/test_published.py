"""The published programs are taken as they are pinned, or not at all; here from a server on loopback."""

import functools
import hashlib
import http.server
import io
import os
import subprocess
import sys
import tarfile
import threading
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from tests.controlplane import assets
from tests.controlplane.published import File, NotFetched, fetch, files

BINARIES = Path(__file__).resolve().parents[3] / "e2e" / "cluster" / "binaries"


class Site:
    """What somebody publishes, and what was asked for."""

    def __init__(self, folder: Path, url: str, asked: list[str]) -> None:
        self.folder, self.url, self.asked = folder, url, asked

    def publish(self, name: str, content: bytes, algorithm: str, programs: tuple[str, ...]) -> File:
        (self.folder / name).write_bytes(content)
        return File(f"{self.url}/{name}", algorithm, hashlib.new(algorithm, content).hexdigest(), programs)


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    folder = tmp_path / "site"
    folder.mkdir()
    asked: list[str] = []

    class Handler(http.server.SimpleHTTPRequestHandler):
        def log_message(self, *_: object) -> None:
            asked.append(self.path)

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Handler, directory=folder)) as server:
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True).start()
        yield Site(folder, f"http://127.0.0.1:{server.server_port}", asked)
        server.shutdown()


def program(name: str) -> bytes:
    return f"#!/bin/sh\necho {name}\n".encode()


def archive(*names: str) -> bytes:
    whole = io.BytesIO()
    with tarfile.open(fileobj=whole, mode="w:gz") as tar:
        for name in names:
            member = tarfile.TarInfo(f"controller-tools/envtest/{name}")
            member.size = len(program(name))
            tar.addfile(member, io.BytesIO(program(name)))
    return whole.getvalue()


@pytest.fixture
def wanted(site: Site) -> tuple[File, File]:
    names = ("etcd", "kube-apiserver", "kubectl")
    return (
        site.publish("envtest.tar.gz", archive(*names), "sha512", names),
        site.publish("manager", program("kube-controller-manager"), "sha256", ("kube-controller-manager",)),
    )


def test_all_programs_are_there_and_run(wanted: tuple[File, File], tmp_path: Path) -> None:
    folder = tmp_path / "cache" / "envtest"
    fetch(wanted, folder, lambda line: None)
    for name in ("etcd", "kube-apiserver", "kubectl", "kube-controller-manager"):
        assert subprocess.run([folder / name], capture_output=True, text=True, check=True).stdout == f"{name}\n"
    assert os.listdir(folder.parent) == ["envtest"], "nothing else is left"


@pytest.mark.parametrize("number", [0, 1])
def test_what_has_another_digest_is_not_used_and_nothing_is_left(
    wanted: tuple[File, File], tmp_path: Path, number: int
) -> None:
    changed = [replace(file, digest="0" * 64) if n == number else file for n, file in enumerate(wanted)]
    with pytest.raises(NotFetched, match="expected: not used"):
        fetch(changed, tmp_path / "cache" / "envtest", lambda line: None)
    assert os.listdir(tmp_path / "cache") == []


def test_an_archive_without_a_program_is_named(site: Site, tmp_path: Path) -> None:
    poor = site.publish("poor.tar.gz", archive("etcd"), "sha512", ("etcd", "kube-apiserver"))
    with pytest.raises(NotFetched, match=r"poor\.tar\.gz has no kube-apiserver"):
        fetch([poor], tmp_path / "envtest", lambda line: None)


def test_what_is_not_published_is_named(site: Site, wanted: tuple[File, File], tmp_path: Path) -> None:
    with pytest.raises(NotFetched, match="nowhere: HTTP Error 404"):
        fetch([replace(wanted[0], url=f"{site.url}/nowhere")], tmp_path / "envtest", lambda line: None)


def test_a_place_that_does_not_answer_is_soon_given_up(
    wanted: tuple[File, File], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    over = threading.Event()
    monkeypatch.setattr("urllib.request.urlopen", lambda url, timeout: over.wait(60))
    began = time.monotonic()
    with pytest.raises(NotFetched, match="no answer within"):
        fetch(wanted, tmp_path / "envtest", lambda line: None, answer_seconds=0.05)
    assert time.monotonic() - began < 5
    over.set()


class TestWhereTheyComeFrom:
    """`find_or_build` with a cache of its own, and mirrors on loopback."""

    @pytest.fixture(autouse=True)
    def empty_cache(self, site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
        monkeypatch.delenv("KUBEBUILDER_ASSETS", raising=False)
        monkeypatch.setenv("ENVTEST_RELEASES", f"{site.url}/envtest")
        monkeypatch.setenv("KUBERNETES_RELEASES", f"{site.url}/kubernetes")

    def test_they_are_fetched_once(
        self, wanted: tuple[File, File], site: Site, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr(assets.published, "files", lambda: wanted)
        found = assets.find_or_build(lambda line: None)
        assert isinstance(found, assets.Assets)
        assert found.kube_controller_manager is not None
        assert assets.find() == assets.find_or_build(lambda line: None) == found
        assert len(site.asked) == 2

    def test_they_are_built_where_they_cannot_be_fetched(self, site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
        built: list[str] = []
        monkeypatch.setattr(assets, "_build", lambda progress: built.append("built") or "no compiler")
        said: list[str] = []
        found = assets.find_or_build(said.append)
        assert str(found) == "no compiler"
        assert built == ["built"]
        assert any("404" in line for line in said)
        assert site.asked, "the mirror was asked, and nobody else"
        assert all(file.url.startswith(site.url) for file in files())

    def test_with_an_empty_address_nobody_is_asked(self, site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setenv("ENVTEST_RELEASES", "")
        monkeypatch.setattr(assets, "_build", lambda progress: "no compiler")
        assert str(assets.find_or_build(lambda line: None)) == "no compiler"
        assert site.asked == []

    def test_what_is_built_is_used_once_all_of_it_is_there(self) -> None:
        command = [sys.executable, str(BINARIES), "etcd", "kubernetes", "--where"]
        etcd, kubernetes = map(Path, subprocess.run(command, capture_output=True, text=True, check=True).stdout.split())
        programs = etcd / "etcd", kubernetes / "kube-apiserver", kubernetes / "kube-controller-manager"
        for path in programs:
            assert isinstance(assets.find(), assets.Unavailable)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(program(path.name))
            path.chmod(0o755)
        found = assets.find()
        assert isinstance(found, assets.Assets)
        assert (found.etcd, found.kube_apiserver, found.kube_controller_manager) == programs
