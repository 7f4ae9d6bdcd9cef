"""Makes the fixtures that need a history: a real Prometheus watches the programs for some minutes.

``python -m e2e.captures.series [NAME...]``, as root on Linux, with ``e2e/cluster/binaries prometheus``
and Debian's rabbitmq-server, postgresql and prometheus-postgres-exporter.
"""

import sys
import time
from collections.abc import Callable

from e2e.captures.recorded_cluster import Cluster
from e2e.captures.recorded_programs import get_healthz, record_running, run, settled
from e2e.captures.stores import postgres, worker

SERVE, ASK = ["python3", "/app/serve.py", "--common-log"], ["python3", "/app/ask.py", "http://orders:8080/"]
PARCELS, _QUEUE = ["python3", "/app/parcels.py"], "amqp://guest:guest@queue:5672/"
_BEFORE, _AFTER = 100, 150


def revision_fails(cluster: Cluster) -> None:
    """A rollout runs, and answers its callers with errors since."""
    run(cluster, "orders", SERVE, readinessProbe=get_healthz())
    run(cluster, "shop", ASK, readinessProbe=get_healthz())
    settled(cluster, "orders", seconds=_BEFORE)
    cluster.roll_out("orders", image="registry.example.com/shop/orders:1.5.0", command=[*SERVE, "--status", "500"])
    cluster.rolled_out("orders", 1)
    time.sleep(_AFTER)


def client_floods(cluster: Cluster) -> None:
    """One worker begins to ask a service without a pause, many times as often as all others."""
    run(cluster, "orders", SERVE, readinessProbe=get_healthz())
    run(cluster, "shop", ASK, readinessProbe=get_healthz())
    settled(cluster, "orders", seconds=_BEFORE)
    run(cluster, "import", [*ASK, "--pause", "0.05"], port=0, readinessProbe=get_healthz())
    settled(cluster, "import", seconds=_AFTER)


def queue_piles_up(cluster: Cluster) -> None:
    """Who takes orders out of a queue needs much longer for each than before."""
    ports, url = [{"containerPort": 5672}, {"containerPort": 15692}], {"name": "AMQP_URL", "value": _QUEUE}
    probe = {"tcpSocket": {"port": 5672}, "periodSeconds": 2}
    image = "docker.io/library/rabbitmq:3.10.8"
    run(cluster, "queue", ["sh", "/app/rabbitmq.sh"], port=5672, image=image, ports=ports, readinessProbe=probe)
    cluster.rolled_out("queue", 1)
    run(cluster, "shop", PARCELS, port=0, env=[url])
    run(cluster, "courier", [*PARCELS, "--take", "--pause", "0.1", "--tires-after", str(_BEFORE)], port=0, env=[url])
    settled(cluster, "courier", seconds=_BEFORE + _AFTER)


def replica_behind(cluster: Cluster) -> None:
    """A replica waits with what its primary writes until a long report has been read."""
    postgres(cluster, "stock-db")
    exporter = {
        "name": "exporter",
        "image": "quay.io/prometheuscommunity/postgres-exporter:v0.11.1",
        "command": ["prometheus-postgres-exporter", "--extend.query-path=/app/replication.yaml"],
        "env": [{"name": "DATA_SOURCE_NAME", "value": "postgresql://postgres@localhost:5432/postgres?sslmode=disable"}],
        "ports": [{"containerPort": 9187}],
    }
    patient = ("-c", "max_standby_streaming_delay=-1")
    postgres(cluster, "stock-db-ro", *patient, pod={"containers": [exporter]}, PRIMARY="stock-db")
    worker(cluster, "shop", "stock-db", MIGRATE="yes")
    settled(cluster, "shop", seconds=_BEFORE)
    worker(cluster, "report", "stock-db-ro", "--report")
    settled(cluster, "report", seconds=_AFTER)
    cluster.measured("pg_replication_lag")


SERIES: dict[str, tuple[Callable[[Cluster], None], str]] = {
    made.__name__.replace("_", "-"): (made, cause)
    for made, cause in (
        (revision_fails, "CrashAfterRollout"),
        (client_floods, "TrafficSurge"),
        (queue_piles_up, "MessageQueueBacklog"),
        (replica_behind, "ReplicationLag"),
    )
}
"""By name of the fixture, how it is made and the cause that it has."""


if __name__ == "__main__":
    sys.exit(record_running({name: SERIES[name][0] for name in sys.argv[1:] or SERIES}, measured=True))
