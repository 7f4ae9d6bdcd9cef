"""A PostgreSQL of this machine for a test: yours (`POSTGRESQL_URL`), else one that is begun anew in a moment.

The programs are Debian's, installed once where they are missing and may be, or those on PATH.
"""

import contextlib
import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from tests import programs
from tests.controlplane import debian
from tests.ports import free_port

_DEBIAN = Path("/usr/lib/postgresql")


def find() -> Path | None:
    """The folder with the programs of a server."""
    for initdb in (shutil.which("initdb"), *sorted(_DEBIAN.glob("*/bin/initdb"), reverse=True)):
        if initdb is not None:
            return Path(initdb).resolve().parent
    return None


def find_pgbouncer() -> str | None:
    """Return the path of PgBouncer, which Debian installs outside a user's PATH."""
    return shutil.which("pgbouncer") or shutil.which("pgbouncer", path="/usr/sbin")


def get(progress: Callable[[str], None] = print) -> Path | None:
    """The same, installed from Debian's package when it is missing."""
    if find() is None or find_pgbouncer() is None:
        try:
            debian.install(["postgresql", "pgbouncer"], progress)
        except debian.InstallError as error:
            progress(f"PostgreSQL is missing: {error}")
    return find()


@contextlib.contextmanager
def serving(certificate: Path | None = None) -> Iterator[str]:
    """The address of a database for tests. Where none is to be had the test skips; with CI=true it fails.

    ``certificate``: a PEM file with a certificate and its key, which enables TLS.
    """
    if certificate is None and (own := os.environ.get("POSTGRESQL_URL")):
        yield own
        return
    programs.wait()
    found = get() if os.environ.get("CI") == "true" else find()
    if found is None:
        assert os.environ.get("CI") != "true", "PostgreSQL could not be installed"
        pytest.skip("no PostgreSQL: apt-get install postgresql, put initdb on PATH, or set POSTGRESQL_URL")
    with tempfile.TemporaryDirectory(prefix="postgresql-") as folder:
        yield from _begun(found, Path(folder), certificate)


def _begun(programs_: Path, folder: Path, certificate: Path | None) -> Iterator[str]:
    # The server refuses to run as root.
    user = {"user": "nobody", "group": "nogroup", "extra_groups": []} if os.geteuid() == 0 else {}
    if user:
        shutil.chown(folder, "nobody", "nogroup")
    data, log = folder / "data", folder / "log"
    make = [str(programs_ / "initdb"), "--no-sync", "--auth=trust", "--username=postgres", "--encoding=UTF8", str(data)]
    subprocess.run(make, check=True, capture_output=True, cwd=folder, **user)  # type: ignore[call-overload]
    port = free_port()
    options = ["-h", "127.0.0.1", "-p", str(port), "-k", str(folder), "-c", "fsync=off"]
    if certificate is not None:
        pem = Path(shutil.copy(certificate, folder))
        pem.chmod(0o600)
        os.chown(pem, data.stat().st_uid, -1)
        options += ["-c", "ssl=on", "-c", f"ssl_cert_file={pem}", "-c", f"ssl_key_file={pem}"]
    with log.open("wb") as out:
        server = subprocess.Popen(
            [str(programs_ / "postgres"), "-D", str(data), *options], stdout=out, stderr=out, cwd=folder, **user
        )
    try:
        deadline = time.monotonic() + 30
        while not (data / "postmaster.pid").exists() or "ready" not in (data / "postmaster.pid").read_text():
            assert server.poll() is None, log.read_text()
            assert time.monotonic() < deadline, log.read_text()
            time.sleep(0.02)
        yield f"postgresql://postgres@127.0.0.1:{port}/postgres"
    finally:
        server.terminate()
        server.wait(timeout=30)


@contextlib.contextmanager
def pooling(url: str, folder: Path) -> Iterator[str]:
    """Run PgBouncer in transaction mode with one connection to the local server at ``url``, and yield its URL."""
    program = find_pgbouncer()
    if program is None:
        assert os.environ.get("CI") != "true", "PgBouncer could not be installed"
        pytest.skip("no PgBouncer: apt-get install pgbouncer")
    port = free_port()
    config = folder / "pgbouncer.ini"
    config.write_text(
        f"[databases]\npostgres = host=127.0.0.1 port={urlsplit(url).port} user=postgres\n"
        f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\n"
        "auth_type = any\npool_mode = transaction\ndefault_pool_size = 1\n"
    )
    user = ["--user=nobody"] if os.geteuid() == 0 else []
    with subprocess.Popen([program, *user, str(config)], stderr=subprocess.PIPE, text=True) as pooler:
        try:
            assert any("process up" in line for line in pooler.stderr or ()), "PgBouncer did not start"
            yield f"postgresql://postgres@127.0.0.1:{port}/postgres"
        finally:
            pooler.kill()
