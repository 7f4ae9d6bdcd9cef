"""``incident-commander bundle`` and ``kubectl incident bundle``."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from incident_commander.cli.cluster_command import Work, on_cluster
from incident_commander.cli.options import AlertmanagerOption, NamespacesOption, PrometheusOption, command, group

app = group()


@command(
    app,
    "kubectl incident bundle kubepodcrashlooping-5f2c81a90d -n shop",
    "incident-commander bundle -n shop -n db -o ./shop-outage",
    "incident-commander diagnose bundle ./shop-outage",
    "mkdir -p outage/objects outage/logs/shop/web-1     # from here on: one by hand",
    "kubectl get all,events,pvc -n shop -o yaml > outage/objects/all.yaml",
    "kubectl logs web-1 -c web -n shop > outage/logs/shop/web-1/web.log",
    "incident-commander diagnose bundle ./outage",
)
@on_cluster
def bundle(
    ctx: typer.Context,
    name: Annotated[
        str | None,
        typer.Argument(help="An Incident of the first namespace; default: the whole namespace.", show_default=False),
    ] = None,
    namespace: NamespacesOption = None,
    output: Annotated[
        Path | None,
        typer.Option("--output", "-o", metavar="DIR", help="A new folder; default: by name and time."),
    ] = None,
    prometheus_url: PrometheusOption = None,
    alertmanager_url: AlertmanagerOption = None,
) -> Work:
    """Write what the tools answer now into a folder.

    Objects, logs, series and alerts of a namespace or several, as `diagnose bundle DIR` reads them without a cluster.
    Of Secrets only names and keys are written. Passwords, tokens, keys, cookies and e-mail addresses in logs,
    variables, arguments, ConfigMaps and annotations are replaced; equal ones stay recognizable as equal. Read
    it before you pass it on: no rule finds every secret. What could not be read is listed in bundle.json.
    The folder appears when it is complete, and nothing is ever overwritten.

    A bundle can be made by hand as well: objects/ takes what `kubectl get -o yaml` prints, under any name, and
    logs/NAMESPACE/POD/CONTAINER.log a log. Each part may be missing; docs/bundles.md lists them all.
    """
    from incident_commander.cli.work import bundle
    from incident_commander.cli.work.gather import Addresses

    addresses = Addresses.given(ctx, prometheus_url, alertmanager_url)
    return lambda desk: bundle.write(desk, name, namespace or [], output, addresses)
