"""Makes the fixtures of a real PostgreSQL that does not take its callers' writes, or not in time.

``python -m e2e.captures.stores [NAME...]``, as root on Linux with PostgreSQL installed.
"""

import sys
from collections.abc import Callable
from typing import Any

from e2e.captures.recorded_cluster import Cluster
from e2e.captures.recorded_programs import get_healthz, record_running, restarts, run, settled

_STOCK = ["python3", "/app/stock.py"]


def locks_held(cluster: Cluster) -> None:
    """A job keeps its transaction open, and others wait for its lock until they give up."""
    postgres(cluster, "stock-db")
    worker(cluster, "recount", "stock-db", "--hold", MIGRATE="yes")
    settled(cluster, "recount", seconds=5)
    worker(cluster, "shop", "stock-db", options="-c%20lock_timeout%3D2000")
    settled(cluster, "shop", seconds=25)


def writes_refused(cluster: Cluster) -> None:
    """Somebody switched the database to read-only."""
    postgres(cluster, "stock-db")
    worker(cluster, "shop", "stock-db", MIGRATE="yes")
    settled(cluster, "shop", seconds=5)
    command = ["sh", "/app/postgres.sh", "-c", "default_transaction_read_only=on"]
    cluster.roll_out("stock-db", command=command)
    settled(cluster, "stock-db", seconds=25)


def given_the_follower(cluster: Cluster) -> None:
    """One worker was given the follower of a database; the others have its leader."""
    postgres(cluster, "stock-db")
    postgres(cluster, "stock-db-ro", PRIMARY="stock-db")
    for name in ("shop", "returns"):
        worker(cluster, name, "stock-db", MIGRATE="yes")
    settled(cluster, "stock-db-ro", seconds=5)
    worker(cluster, "intake", "stock-db-ro")
    settled(cluster, "intake", seconds=20)


def queries_slow(cluster: Cluster) -> None:
    """A query without an index takes longer than its caller waits."""
    postgres(cluster, "stock-db", "-c", "log_min_duration_statement=1000")
    worker(cluster, "shop", "stock-db", "--slow", MIGRATE="yes", options="-c%20statement_timeout%3D2000")
    settled(cluster, "shop", seconds=30)


def outside_and_away(cluster: Cluster) -> None:
    """A worker's database is outside of the cluster, behind a name of it, and nothing listens there."""
    name = {"type": "ExternalName", "externalName": "payments.example.com"}
    cluster.make("/api/v1", "services", "legacy-db", spec=name)
    worker(cluster, "shop", "legacy-db", "--strict")
    cluster.wait(lambda: restarts(cluster, "shop") >= 3, "the restarts")


STORES: dict[str, tuple[Callable[[Cluster], None], str]] = {
    made.__name__.replace("_", "-"): (made, cause)
    for made, cause in (
        (locks_held, "DatabaseLockContention"),
        (writes_refused, "DatabaseReadOnly"),
        (given_the_follower, "DependencyAddressWrong"),
        (queries_slow, "DependencySlow"),
        (outside_and_away, "DependencyDown"),
    )
}
"""By name of the fixture, how it is made and the cause that it has."""


def postgres(cluster: Cluster, name: str, *flags: str, pod: Any = None, **environment: str) -> None:
    """A PostgreSQL that is ready; with PRIMARY it follows that one."""
    command = ["sh", "/app/postgres.sh", *flags]
    probe = {"tcpSocket": {"port": 5432}, "periodSeconds": 2}
    image, env = "docker.io/library/postgres:15.18", _environment(environment)
    run(cluster, name, command, port=5432, pod=pod, image=image, readinessProbe=probe, env=env)
    settled(cluster, name, seconds=3)


def worker(
    cluster: Cluster, name: str, database: str, *flags: str, options: str = "", pod: Any = None, **environment: str
) -> None:
    """Who uses it."""
    url = f"postgresql://postgres@{database}:5432/postgres" + (f"?options={options}" if options else "")
    env = _environment({"DATABASE_URL": url, **environment})
    run(cluster, name, [*_STOCK, *flags], pod=pod, readinessProbe=get_healthz(), env=env)


def _environment(values: dict[str, str]) -> list[dict[str, Any]]:
    return [{"name": name, "value": value} for name, value in values.items()]


if __name__ == "__main__":
    sys.exit(record_running({name: STORES[name][0] for name in sys.argv[1:] or STORES}))
