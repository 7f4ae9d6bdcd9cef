"""The PostgreSQL sink against a real server, over TLS and behind PgBouncer."""

import asyncio
from collections.abc import Iterator
from pathlib import Path

import asyncpg
import pytest

from incident_commander._adapters.event_sinks.postgresql import DRIVER
from incident_commander.errors import ConfigurationError, NotDelivered
from tests.functional.event_sinks.shelves import sql
from tests.postgresql import pooling, serving
from tests.unit.adapters.test_tls import authority

ROWS = [(incident, number) for incident in "abc" for number in range(1, 76)]


@pytest.fixture(scope="module")
def certificates(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, Path]:
    return authority(tmp_path_factory.mktemp("tls"), "localhost")


@pytest.fixture(scope="module")
def url(certificates: tuple[Path, Path]) -> Iterator[str]:
    async def fill(address: str) -> None:
        server = await asyncpg.connect(address)
        await server.execute(f"CREATE ROLE incident_commander; {sql()}")
        await server.executemany("INSERT INTO incident_events VALUES ($1, $2, '', '{}')", ROWS[::-1])
        await server.close()

    with serving(certificates[1]) as address, asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner:
        runner.run(fill(address))
        yield address.replace("127.0.0.1", "localhost")


async def read_rows(**options: str) -> list[tuple[str, int]]:
    DRIVER.check(options)
    return [(event.incident, event.number) async for event in DRIVER.make(options).read()]


@pytest.mark.parametrize(
    "query",
    [
        "sslmode=verify-full",
        "sslmode=verify-ca",
        "sslrootcert=system",
        "sslmode=verify-full&connect_timeout=10&channel_binding=prefer&keepalives=1&application_name=audit",
    ],
)
async def test_system_trust_store_verifies_chain_and_host(
    url: str, query: str, certificates: tuple[Path, Path], monkeypatch: pytest.MonkeyPatch
) -> None:
    with pytest.raises(NotDelivered, match="certificate verify failed"):
        await read_rows(url=f"{url}?{query}")
    monkeypatch.setenv("SSL_CERT_FILE", str(certificates[0]))
    assert await read_rows(url=f"{url}?{query}") == ROWS
    with pytest.raises(NotDelivered, match="mismatch"):
        await read_rows(url=f"{url.replace('localhost', '127.0.0.1')}?{query}")


async def test_private_ca_checks_the_host_except_with_verify_ca(url: str, certificates: tuple[Path, Path]) -> None:
    ca, by_ip = str(certificates[0]), url.replace("localhost", "127.0.0.1")
    assert await read_rows(url=url, caFile=ca) == ROWS
    assert await read_rows(url=f"{url}?sslmode=verify-full&sslrootcert={ca}") == ROWS
    assert await read_rows(url=f"{by_ip}?sslmode=verify-ca", caFile=ca) == ROWS
    with pytest.raises(NotDelivered, match="mismatch"):
        await read_rows(url=by_ip, caFile=ca)


async def test_repeated_reads_work_behind_pgbouncer(url: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with pooling(url, tmp_path) as pooled:
        for _ in range(2):
            monkeypatch.setattr("asyncpg.connection._uid", 0)  # each CLI process numbers its statements from zero
            assert await read_rows(url=pooled) == ROWS


@pytest.mark.parametrize(
    "query", ["channel_binding=require", "connect_timeout=soon", "sslmode=on", "sslrootcert=/missing&sslmode=verify-ca"]
)
def test_unusable_parameters_are_rejected_at_startup(query: str) -> None:
    with pytest.raises(ConfigurationError, match=query.partition("=")[0]) as error:
        DRIVER.check({"url": f"postgresql://app:hunter2@localhost/audit?{query}"})
    assert "hunter2" not in str(error.value)
