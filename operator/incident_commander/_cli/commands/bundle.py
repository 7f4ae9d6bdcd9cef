"""``incident-commander bundle`` and ``kubectl incident bundle``."""

from pathlib import Path
from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import (
    AlertmanagerOption,
    JaegerOption,
    NamespacesOption,
    PrometheusOption,
    TempoOption,
    command,
    group,
)
lazy from incident_commander._cli.work import bundle as bundle_work
lazy from incident_commander._cli.work.gather import Addresses

app = group()


@command(
    app,
    "kubectl incident bundle web-5f2c81a90d -n shop",
    "incident-commander bundle -n shop -n db -o ./shop-outage",
    "incident-commander diagnose bundle ./shop-outage",
    "mkdir -p outage/objects outage/logs/shop/web-1     # or build one manually",
    "kubectl get all,events,pvc -n shop -o yaml > outage/objects/all.yaml",
    "kubectl logs web-1 -c web -n shop > outage/logs/shop/web-1/web.log",
    "incident-commander diagnose bundle ./outage",
)
@on_cluster
def bundle(
    ctx: typer.Context,
    name: Annotated[
        str | None,
        typer.Argument(help="An Incident in the first namespace; default: the whole namespace.", show_default=False),
    ] = None,
    namespace: NamespacesOption = None,
    output: Annotated[
        Path | None,
        typer.Option("--output", "-o", metavar="DIR", help="Directory to create; default: NAME-TIMESTAMP."),
    ] = None,
    prometheus_url: PrometheusOption = None,
    alertmanager_url: AlertmanagerOption = None,
    jaeger_url: JaegerOption = None,
    tempo_url: TempoOption = None,
) -> Work:
    """Capture evidence for offline diagnosis.

    Writes the objects, logs, metrics and alerts of one or more namespaces to a directory for `diagnose bundle DIR`.
    Unreadable data is listed in bundle.json. The directory is created atomically and never overwritten.

    Secrets are reduced to names and keys. Passwords, tokens, keys, cookies and e-mail addresses are redacted from logs,
    environment variables, arguments, ConfigMaps and annotations; equal values get the same placeholder. Redaction can
    miss secrets, so review the bundle before sharing it.

    To build a bundle manually, put `kubectl get -o yaml` output in objects/ and logs in
    logs/NAMESPACE/POD/CONTAINER.log. All parts are optional; see `incident-commander docs reference/formats`.
    """
    addresses = Addresses.from_options(ctx, prometheus_url, alertmanager_url, jaeger_url, tempo_url)
    return lambda desk: bundle_work.write(desk, name, namespace or [], output, addresses)
