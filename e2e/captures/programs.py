"""Makes the fixtures in which a program, its libraries or the kubelet say what is wrong.

``python -m e2e.captures.programs [NAME...]``, as root on Linux. Every word in them was said by whom it
stands for: only the container runtime is not a usual one (``tests.realnode``).
"""

import json
import sys
from collections.abc import Callable
from typing import Any

from e2e.captures.certificates import EXPIRED, certificate
from e2e.captures.recorded_cluster import Cluster, now
from e2e.captures.recorded_programs import (
    disk,
    get_healthz,
    pod_of,
    record_running,
    restarts,
    run,
    serve_outside,
    settled,
)

SERVE, ASK, ASK_BY_NODE = ("python3", "/app/serve.py"), ("python3", "/app/ask.py"), ("node", "/app/ask.mjs")
KEEP = ("python3", "/app/keep.py")


def certificate_expired(cluster: Cluster) -> None:
    """A service's certificate has expired; its caller trusts the authority."""
    certificate(cluster, "orders", dates=EXPIRED)
    _secure(cluster)
    trust = {"name": "REQUESTS_CA_BUNDLE", "value": "/etc/tls/ca.crt"}
    run(cluster, "web", [*ASK, "https://orders:8080/"], readinessProbe=get_healthz(), env=[trust], **_WITH_TLS)
    settled(cluster, "web")


def certificate_untrusted(cluster: Cluster) -> None:
    """A service's certificate was signed by an authority that its caller does not know."""
    certificate(cluster, "orders")
    _secure(cluster)
    run(cluster, "web", [*ASK_BY_NODE, "https://orders:8080/"], readinessProbe=get_healthz())
    settled(cluster, "web")


def account_without_rights(cluster: Cluster) -> None:
    """A controller may not list what it watches."""
    run(cluster, "reloader", ["python3", "/app/config.py"])
    cluster.wait(lambda: restarts(cluster, "reloader") >= 2, "the restarts")


def port_taken(cluster: Cluster) -> None:
    """Two containers of a pod listen on the same port."""
    second = {"name": "metrics", "image": "registry.example.com/shop/metrics:0.9.1", "command": list(SERVE)}
    run(cluster, "web", SERVE, readinessProbe=get_healthz(), pod={"containers": [second]})
    cluster.wait(lambda: restarts(cluster, "web") >= 2, "the restarts")


def state_corrupt(cluster: Cluster) -> None:
    """What a service wrote last is cut off: it cannot read it, and ends whenever it starts."""
    folder = disk(cluster, "ledger")
    run(cluster, "ledger", KEEP, **_WITH_DATA)
    cluster.wait(lambda: (folder / "journal").exists(), "the journal")
    (folder / "state.json").write_text('{"accounts": [{"id": 1, "balance": 12.5}, {"id": 2, "bal')
    cluster.plane.request("DELETE", _path_of_pod(cluster, "ledger"))
    cluster.wait(lambda: restarts(cluster, "ledger") >= 3, "the restarts")


def volume_full(cluster: Cluster) -> None:
    """A service's volume has no room left for its journal."""
    disk(cluster, "ledger", size="2m")
    run(cluster, "ledger", KEEP, env=[{"name": "ENTRY_BYTES", "value": "262144"}], **_WITH_DATA)
    settled(cluster, "ledger", seconds=20)


def hangs(cluster: Cluster) -> None:
    """An application stops to answer, its probe as well."""
    run(cluster, "web", [*SERVE, "--hang-after", "15"], readinessProbe=get_healthz(), livenessProbe=get_healthz())
    cluster.wait(lambda: restarts(cluster, "web") >= 1, "the restart")
    cluster.wait(lambda: cluster.said("Liveness probe failed") and restarts(cluster, "web") >= 2, "the restarts")


def says_unwell(cluster: Cluster) -> None:
    """An application answers its readiness probe with an error."""
    run(cluster, "web", [*SERVE, "--unwell-after", "10"], readinessProbe=get_healthz())
    cluster.wait(lambda: cluster.said("Readiness probe failed"), "the probe")
    settled(cluster, "web", seconds=35)


def too_many_files(cluster: Cluster) -> None:
    """A proxy never closes its connections, until it may open no more."""
    run(cluster, "orders", SERVE, readinessProbe=get_healthz())
    run(cluster, "web", ["sh", "-c", "ulimit -n 48; exec python3 /app/leak.py orders 8080"])
    settled(cluster, "web", seconds=25)


def heap_full(cluster: Cluster) -> None:
    """A program reaches the bound of its own heap, long before the limit of its container."""
    run(cluster, "web", ["node", "--max-old-space-size=24", "/app/grow.mjs"])
    cluster.wait(lambda: restarts(cluster, "web") >= 2, "the restarts")


def provider_fails(cluster: Cluster) -> None:
    """A provider outside of the cluster answers with errors."""
    serve_outside("payments.example.com", "--status", "503")
    run(cluster, "web", [*ASK, "http://payments.example.com/charges"], readinessProbe=get_healthz())
    settled(cluster, "web")


def provider_limits(cluster: Cluster) -> None:
    """A provider outside of the cluster takes no more requests for now."""
    serve_outside("maps.example.com", "--status", "429")
    run(cluster, "web", [*ASK, "http://maps.example.com/route"], readinessProbe=get_healthz())
    settled(cluster, "web")


def answers_late(cluster: Cluster) -> None:
    """A service is ready, and takes much longer to answer than its caller waits."""
    run(cluster, "orders", [*SERVE, "--delay", "20"], readinessProbe=get_healthz())
    run(cluster, "web", [*ASK, "http://orders:8080/"], readinessProbe=get_healthz())
    settled(cluster, "web", seconds=25)


def breaker_open(cluster: Cluster) -> None:
    """A service answers with errors only, and its caller's circuit breaker is open."""
    run(cluster, "orders", [*SERVE, "--status", "500"], readinessProbe=get_healthz())
    run(cluster, "web", [*ASK, "http://orders:8080/", "--breaker", "orders"], readinessProbe=get_healthz())
    settled(cluster, "web", seconds=25)


def address_in_secret(cluster: Cluster) -> None:
    """A caller asks a port that the Service does not offer; where it has the address from is not to be seen."""
    run(cluster, "orders", SERVE, readinessProbe=get_healthz())
    cluster.make("/api/v1", "secrets", "web", stringData={"ORDERS_URL": "http://orders:9090/"})
    command = ["sh", "-c", "exec python3 /app/ask.py $ORDERS_URL"]
    run(cluster, "web", command, readinessProbe=get_healthz(), envFrom=[{"secretRef": {"name": "web"}}])
    settled(cluster, "web", seconds=25)


def port_without_listener(cluster: Cluster) -> None:
    """A program listens on another port than its pod and its Service say, and no probe asks it."""
    run(cluster, "orders", SERVE, port=9000)
    run(cluster, "web", [*ASK, "http://orders:9000/"], readinessProbe=get_healthz())
    settled(cluster, "web", seconds=20)


def linked_port(cluster: Cluster) -> None:
    """A program reads its port from a variable that Kubernetes sets for a Service of that name."""
    run(cluster, "orders", SERVE, readinessProbe=get_healthz())
    run(cluster, "web", ["python3", "-c", "import os; port = int(os.environ['ORDERS_PORT'])"])
    cluster.wait(lambda: restarts(cluster, "web") >= 2, "the restarts")


def path_misdelivered(cluster: Cluster) -> None:
    """Two addresses of a gateway were swapped: the catalogue is asked for orders, which it does not know."""
    for name in ("orders", "catalogue"):
        run(cluster, name, [*SERVE, "--knows", f"/{name}"], readinessProbe=get_healthz())
    to = {"ORDERS_URL": "http://catalogue:8080", "CATALOGUE_URL": "http://orders:8080"}
    env = [{"name": name, "value": value} for name, value in to.items()]
    run(cluster, "gateway", ["node", "/app/pass-on.mjs"], readinessProbe=get_healthz(), env=env)
    run(cluster, "web", [*ASK, "http://gateway:8080/orders/17"], readinessProbe=get_healthz())
    settled(cluster, "web", seconds=20)


def calls_aborted(cluster: Cluster) -> None:
    """A rule of a mesh aborts half of the calls of a service, on purpose; the callers' own library does it."""
    run(cluster, "orders", ["python3", "/app/place.py"])
    settled(cluster, "orders", seconds=2)
    run(cluster, "mesh", ["python3", "/app/mesh.py", "orders", "8080", "--abort", "50"])
    settled(cluster, "mesh", seconds=4)
    plane = {"server_uri": "mesh:8080", "channel_creds": [{"type": "insecure"}], "server_features": ["xds_v3"]}
    start = {"name": "GRPC_XDS_BOOTSTRAP_CONFIG", "value": json.dumps({"xds_servers": [plane], "node": {"id": "web"}})}
    run(cluster, "web", ["python3", "/app/place.py", "xds:///orders"], env=[start])
    settled(cluster, "web", seconds=30)


def may_not_be_root(cluster: Cluster) -> None:
    """A pod may not run as root, and its image does."""
    run(cluster, "web", SERVE, readinessProbe=get_healthz(), securityContext={"runAsNonRoot": True})
    cluster.wait(lambda: cluster.said("runAsNonRoot"), "the refusal")


def path_in_volume(cluster: Cluster) -> None:
    """A mount is to show a folder of a volume where a file is."""
    folder = disk(cluster, "ledger")
    (folder / "books").write_text("not a folder")
    mount = [{"name": "data", "mountPath": "/data", "subPath": "books/2026"}]
    run(cluster, "ledger", KEEP, **(_WITH_DATA | {"volumeMounts": mount}))
    cluster.wait(lambda: cluster.said("subPath"), "the refusal")


def driver_missing(cluster: Cluster) -> None:
    """A volume's driver does not run on the node."""
    group = "/apis/storage.k8s.io/v1/csidrivers"
    driver = {"metadata": {"name": "disk.csi.example.com"}, "spec": {"attachRequired": False}}
    cluster.plane.request("POST", group, driver)
    disk(cluster, "ledger", source={"csi": {"driver": "disk.csi.example.com", "volumeHandle": "vol-17"}})
    run(cluster, "ledger", KEEP, **_WITH_DATA)
    cluster.wait(lambda: cluster.said("disk.csi.example.com not found"), "the refusal")


def proxy_down(cluster: Cluster) -> None:
    """Nobody listens at the HTTP proxy that a program is told to use."""
    proxy = {"name": "HTTP_PROXY", "value": "http://maps.example.com:3128"}
    run(cluster, "web", [*ASK, "http://payments.example.com/charges"], readinessProbe=get_healthz(), env=[proxy])
    settled(cluster, "web")


def variable_renamed(cluster: Cluster) -> None:
    """A program reads a variable that its ConfigMap has under another name."""
    cluster.make("/api/v1", "configmaps", "web", data={"ORDER_URL": "http://orders:8080/", "RATE": "5"})
    command = ["python3", "-c", "import os; print('asks', os.environ['ORDERS_URL'])"]
    run(cluster, "web", command, envFrom=[{"configMapRef": {"name": "web"}}])
    cluster.wait(lambda: restarts(cluster, "web") >= 2, "the restarts")


def file_renamed(cluster: Cluster) -> None:
    """A program opens a file that its ConfigMap has under another name."""
    cluster.make("/api/v1", "configmaps", "web", data={"settings.yml": "rate: 5"})
    run(cluster, "web", ["python3", "-c", "print(open('/etc/web/settings.yaml').read())"], **_with_settings("/etc/web"))
    cluster.wait(lambda: restarts(cluster, "web") >= 2, "the restarts")


def sub_path_without_key(cluster: Cluster) -> None:
    """One file of a ConfigMap is mounted, by a name that the ConfigMap does not have."""
    cluster.make("/api/v1", "configmaps", "web", data={"settings.yml": "rate: 5"})
    mounted = _with_settings("/etc/web/settings.yaml", subPath="settings.yaml")
    run(cluster, "web", ["python3", "-c", "print(open('/etc/web/settings.yaml').read())"], **mounted)
    cluster.wait(lambda: restarts(cluster, "web") >= 2, "the restarts")


def root_read_only(cluster: Cluster) -> None:
    """A program writes into its root file system, which its pod has made read-only."""
    command = ["python3", "-c", "open('/var/cache/index', 'w').write('{}')"]
    run(cluster, "web", command, securityContext={"readOnlyRootFilesystem": True})
    cluster.wait(lambda: restarts(cluster, "web") >= 2, "the restarts")


def evicted(cluster: Cluster) -> None:
    """A pod writes more into its emptyDir than the volume's limit allows."""
    volume = {"name": "data", "emptyDir": {"sizeLimit": "4Mi"}}
    mount = [{"name": "data", "mountPath": "/data"}]
    run(cluster, "ledger", KEEP, env=[{"name": "ENTRY_BYTES", "value": "1048576"}],
        volumeMounts=mount, pod={"volumes": [volume]})  # fmt: skip
    cluster.wait(lambda: cluster.said("exceeds the limit"), "the eviction")


def cookie_too_long(cluster: Cluster) -> None:
    """A gateway throws answers away, because their cookies do not fit into its buffer. Its log is Debian's nginx'."""
    cookies = "".join(f'add_header Set-Cookie "group{n}={"a" * 2000}"; ' for n in range(5))
    behind = f"{cookies} return 200 welcome;"
    settings = {name: _NGINX.format(name=name, does=does) for name, does in
                (("web", behind), ("edge", "proxy_pass http://web:8080;"))}  # fmt: skip
    cluster.make("/api/v1", "configmaps", "web", data=settings)
    for name in settings:
        run(cluster, name, ["nginx", "-c", f"/etc/web/{name}"], **_with_settings("/etc/web"))
        settled(cluster, name, seconds=3)
    backend = {"service": {"name": "web", "port": {"number": 8080}}}
    path = {"path": "/", "pathType": "Prefix", "backend": backend}
    rule = {"host": "shop.example.com", "http": {"paths": [path]}}
    cluster.make("/apis/networking.k8s.io/v1", "ingresses", "web", spec={"rules": [rule]})
    run(cluster, "visitor", [*ASK, "http://edge:8080/"], port=0)
    settled(cluster, "visitor")
    _fires(cluster, "TooManyErrors", namespace=cluster.namespace)


def connections_full(cluster: Cluster) -> None:
    """A node drops new connections, and nothing but an alert says so."""
    run(cluster, "web", SERVE, readinessProbe=get_healthz())
    settled(cluster, "web")
    node = pod_of(cluster, "web")["spec"]["nodeName"]
    _fires(cluster, "NodeHighNumberConntrackEntriesUsed", instance=node, job="node-exporter")


def _fires(cluster: Cluster, name: str, **labels: str) -> None:
    labels = {"alertname": name, "severity": "warning", **labels}
    cluster.by_hand["alerts.json"] = json.dumps([{"labels": labels, "annotations": {}, "startsAt": now()}])


PROGRAMS: dict[str, tuple[Callable[[Cluster], None], str]] = {
    made.__name__.replace("_", "-"): (made, cause)
    for made, cause in (
        (certificate_expired, "TLSCertificateInvalid"),
        (certificate_untrusted, "TLSCertificateInvalid"),
        (account_without_rights, "RBACForbidden"),
        (port_taken, "PortConflict"),
        (state_corrupt, "CrashLoop"),
        (volume_full, "VolumeFull"),
        (hangs, "AppNotAnswering"),
        (says_unwell, "AppNotAnswering"),
        (too_many_files, "ResourceLimitReached"),
        (heap_full, "MemoryLimitTooLow"),
        (provider_fails, "DependencyDown"),
        (provider_limits, "DependencySlow"),
        (answers_late, "DependencySlow"),
        (breaker_open, "DependencyDown"),
        (address_in_secret, "DependencyAddressWrong"),
        (port_without_listener, "ServiceWrongPort"),
        (linked_port, "DependencyAddressWrong"),
        (path_misdelivered, "GatewayMisrouted"),
        (calls_aborted, "FaultInjected"),
        (may_not_be_root, "PodSecurityRefused"),
        (path_in_volume, "VolumeMountFailed"),
        (driver_missing, "VolumeMountFailed"),
        (proxy_down, "DependencyDown"),
        (variable_renamed, "ConfigMissing"),
        (file_renamed, "ConfigMissing"),
        (sub_path_without_key, "ConfigMissing"),
        (root_read_only, "VolumePermissionDenied"),
        (evicted, "ResourceLimitReached"),
        (cookie_too_long, "ResourceLimitReached"),
        (connections_full, "ResourceLimitReached"),
    )
}
"""By name of the fixture, how it is made and the cause that it has."""

_NGINX = """\
daemon off;
pid /tmp/{name}.pid;
error_log /dev/stderr;
events {{}}
http {{
  access_log /dev/stdout;
  server {{ listen 8080; server_name shop.example.com; location / {{ {does} }} }}
}}
"""
_WITH_TLS: dict[str, Any] = {
    "volumeMounts": [{"name": "tls", "mountPath": "/etc/tls", "readOnly": True}],
    "pod": {"volumes": [{"name": "tls", "secret": {"secretName": "orders"}}]},
}
_WITH_DATA: dict[str, Any] = {
    "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    "pod": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "ledger"}}]},
}


def _with_settings(path: str, **mount: str) -> dict[str, Any]:
    volume = {"name": "settings", "configMap": {"name": "web"}}
    return {"volumeMounts": [{"name": "settings", "mountPath": path, **mount}], "pod": {"volumes": [volume]}}


def _secure(cluster: Cluster) -> None:
    probe = get_healthz()
    probe["httpGet"]["scheme"] = "HTTPS"
    run(cluster, "orders", [*SERVE, "--certificate", "/etc/tls/tls.pem"], readinessProbe=probe, **_WITH_TLS)


def _path_of_pod(cluster: Cluster, name: str) -> str:
    return f"/api/v1/namespaces/{cluster.namespace}/pods/{pod_of(cluster, name)['metadata']['name']}"


if __name__ == "__main__":
    sys.exit(record_running({name: PROGRAMS[name][0] for name in sys.argv[1:] or PROGRAMS}))
