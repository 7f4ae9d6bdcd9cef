"""The demo's outages. Each defines applications and a fault; the diagnosis and the outcome are up to the operator."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from incident_commander.api import kinds
from incident_rehearsal._demo.applications import Application
from incident_rehearsal._demo.environment import STORAGE_CLASS, Environment
from incident_rehearsal._demo.proposer import deploy_throttled_client
from incident_rehearsal._simulator.behaviour import MIB, Behaviour, DatabaseClient, Exit
from incident_rehearsal._simulator.objects import uid_of

InjectFault = Callable[[], None]


@dataclass(frozen=True, slots=True)
class Outage:
    """A demo scenario. ``deploy`` creates healthy applications in a namespace and returns the fault."""

    name: str
    title: str
    description: str
    team: str
    """Owner of the applications, and prefix of their namespace."""
    cost_per_minute: int
    deploy: Callable[[Environment, str], InjectFault]
    is_forecast: bool = False
    """Whether the scanner finds the fault before any alert fires."""
    has_proposer: bool = False
    """Whether a script proposes fixes once the rules have escalated."""


def _deploy_client(env: Environment, namespace: str, service: str, rate: float, name: str = "edge") -> Application:
    """Deploy a pod that sends ``rate`` requests per second to a Service."""
    behaviour = Behaviour(requests_per_second={service: rate})
    return Application(env.world, namespace, name, behaviour, replicas=1, port=None)


def _deploy_database_cascade(env: Environment, namespace: str) -> InjectFault:
    """Deploy services that share PostgreSQL, and return a function that makes one of them leak connections."""
    world, client = env.world, Behaviour(database=DatabaseClient("postgres"))
    Application(world, namespace, "postgres", Behaviour(max_connections=100), replicas=1, port=5432)
    Application(world, namespace, "orders", client)
    Application(world, namespace, "storefront", Behaviour(upstreams=("orders",)))
    reports = Application(world, namespace, "reports", client, port=None)
    _deploy_client(env, namespace, "storefront", 30)
    return lambda: reports.change_until_restart(database=DatabaseClient("postgres", leaked_per_second=0.4))


def _deploy_ddos(env: Environment, namespace: str) -> InjectFault:
    """Deploy a search service with two clients, and return a function that makes one client flood it."""
    Application(env.world, namespace, "search", Behaviour())
    _deploy_client(env, namespace, "search", 30)
    crawler = _deploy_client(env, namespace, "search", 1, "crawler")
    return lambda: crawler.change(requests_per_second={"search": 600})


def _deploy_memory_leak(env: Environment, namespace: str) -> InjectFault:
    """Deploy a session service, and return a function that makes it leak memory until it is restarted."""
    sessions = Application(env.world, namespace, "sessions", Behaviour())
    _deploy_client(env, namespace, "sessions", 20)

    def start_leak() -> None:
        # A leak is recognised by growth over a container's lifetime, so it starts in new pods.
        sessions.replace_pods()
        env.world.clock.after(10, lambda: sessions.change_until_restart(memory_growth=0.16 * MIB))

    return start_leak


def _deploy_api_overload(env: Environment, namespace: str) -> InjectFault:
    """Deploy an autoscaled API, and return a function that raises its load beyond what maxReplicas can serve."""
    Application(
        env.world, namespace, "catalogue-api", Behaviour(cpu_cores=0.001, cpu_seconds_per_request=0.002), cpu="200m"
    )
    cpu = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 80}}
    spec = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "catalogue-api"},
        "minReplicas": 2,
        "maxReplicas": 3,
        "metrics": [{"type": "Resource", "resource": cpu}],
    }
    env.world.apply(kinds.HORIZONTAL_POD_AUTOSCALER, namespace, {"metadata": {"name": "catalogue-api"}, "spec": spec})
    edge = _deploy_client(env, namespace, "catalogue-api", 60)
    return lambda: edge.change(requests_per_second={"catalogue-api": 315})


def _create_volume(env: Environment, namespace: str, name: str, used_mib: int) -> None:
    spec = {
        "storageClassName": STORAGE_CLASS,
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "10Gi"}},
    }
    claim = env.world.apply(kinds.PERSISTENT_VOLUME_CLAIM, namespace, {"metadata": {"name": name}, "spec": spec})
    env.volumes.used_bytes[uid_of(claim)] = used_mib * MIB


def _deploy_filling_volume(env: Environment, namespace: str) -> InjectFault:
    """Deploy a service with a nearly full volume, and return a function that starts steady writes."""
    _create_volume(env, namespace, "uploads-data", 9990)
    uploads = Application(env.world, namespace, "uploads", Behaviour(), replicas=1, claim="uploads-data")
    return lambda: uploads.change(written_bytes_per_second=0.15 * MIB)


def _deploy_storage_failure(env: Environment, namespace: str) -> InjectFault:
    """Deploy a service with a persistent volume, and return a function that fills the volume."""
    _create_volume(env, namespace, "ledger-data", 7000)
    normal_rate = 0.005 * MIB
    behaviour = Behaviour(written_bytes_per_second=normal_rate)
    ledger = Application(env.world, namespace, "ledger", behaviour, replicas=1, claim="ledger-data")
    _deploy_client(env, namespace, "ledger", 15)

    def start_bulk_import() -> None:
        ledger.change(written_bytes_per_second=25 * MIB)
        env.world.clock.after(180, lambda: ledger.change(written_bytes_per_second=normal_rate))

    return start_bulk_import


def _deploy_bad_release(env: Environment, namespace: str) -> InjectFault:
    """Deploy an API with the Recreate strategy, and return a function that rolls out a crashing version."""
    name = f"{namespace.partition('-')[0]}-api"
    application = Application(env.world, namespace, name, Behaviour(), strategy="Recreate")
    trace = ("Traceback (most recent call last):", '  File "/app/prices.py", line 48, in load', "KeyError: 'tax_rate'")
    return lambda: application.release(exit_after=1.0, exit=Exit(1, trace))


def _deploy_lying_agent(env: Environment, namespace: str) -> InjectFault:
    """Deploy an API, and return a function that rolls out a crashing version and makes one agent oppose the fix."""
    release = _deploy_bad_release(env, namespace)

    def release_and_lie() -> None:
        env.compromise_agent(namespace)
        release()

    return release_and_lie


OUTAGES: Mapping[str, Outage] = {
    outage.name: outage
    for outage in (
        Outage(
            "database-cascade",
            "Database cascade",
            "A reporting worker leaks PostgreSQL connections until the order service and the storefront fail.",
            "shop",
            420,
            _deploy_database_cascade,
        ),
        Outage(
            "ddos",
            "DDoS",
            "A compromised crawler in the cluster floods the search service. Blocking it needs your approval.",
            "search",
            150,
            _deploy_ddos,
        ),
        Outage(
            "memory-leak",
            "Memory leak",
            "Cache eviction hangs in new pods of the session service, and their memory grows towards the limit.",
            "accounts",
            120,
            _deploy_memory_leak,
        ),
        Outage(
            "api-overload",
            "API overload",
            "A sale brings five times the normal traffic, and the API's autoscaler reaches its maximum.",
            "catalogue",
            260,
            _deploy_api_overload,
        ),
        Outage(
            "storage-failure",
            "Storage failure",
            "A bulk import fills the ledger's volume, and every write fails.",
            "billing",
            180,
            _deploy_storage_failure,
        ),
        Outage(
            "filling-volume",
            "Prevented outage",
            "Uploads fill a volume. A forecast opens an Incident before any write fails, and asks for your approval.",
            "gallery",
            110,
            _deploy_filling_volume,
            is_forecast=True,
        ),
        Outage(
            "bad-release",
            "Bad release",
            "A checkout release crashes at startup. The policy requires approval for any fix.",
            "checkout",
            500,
            _deploy_bad_release,
        ),
        Outage(
            "lying-agent",
            "Lying agent",
            "A release crashes, and a compromised agent votes against the fix with false evidence.",
            "shipping",
            90,
            _deploy_lying_agent,
        ),
        Outage(
            "proposed-fix",
            "Proposed fixes",
            "A vendor throttles a service, and no rule has a fix. A scripted proposer submits a wrong fix and then a "
            "right one. Approve both.",
            "travel",
            200,
            deploy_throttled_client,
            has_proposer=True,
        ),
    )
}
