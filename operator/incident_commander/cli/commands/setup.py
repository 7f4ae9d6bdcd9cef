"""Commands of the installer, which the chart's hook Job runs and an administrator may: keys and CRDs."""

from __future__ import annotations

from typing import Annotated

import typer

from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.cli.cluster_command import Work, on_cluster
from incident_commander.cli.options import command, group

keys = group("The agents' signing keys: a Secret each, and the public half in the Agent resource.")
crds = group("The CustomResourceDefinitions of this version.")

NamespaceOption = Annotated[str, typer.Option("--namespace", "-n", help="Namespace of the operator.")]
DaysOption = Annotated[int, typer.Option(help="How long a new key counts.", min=1, max=3650)]


@command(keys, "incident-commander keys init -n incident-commander")
@on_cluster
def init(days: DaysOption = 365, namespace: NamespaceOption = OPERATOR_NAMESPACE) -> Work:
    """Make what is missing of the six agents' keys.

    A key that is there is kept, so this is safe to repeat. The chart does it at every install and upgrade.
    """
    from incident_commander.cli.work import keyring

    return lambda desk: keyring.init(desk, days=days)


@command(keys, "incident-commander keys rotate diagnosis --overlap-hours 24")
@on_cluster
def rotate(
    agent: Annotated[str, typer.Argument(help="Name of the agent; of the six it is the role.")],
    days: DaysOption = 365,
    overlap_hours: Annotated[int, typer.Option(help="How long the keys before still count.", min=0, max=24 * 90)] = 24,
    restart: Annotated[bool, typer.Option(help="Restart its Deployment, which then signs with the new key.")] = True,
    namespace: NamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Give one agent a new key.

    The public half is listed first, then the Secret is replaced; only then do the keys before begin to end, and the
    agent is restarted. They count on for the overlap, so that what was signed with them stays valid. Where a write
    fails, the keys before count as they did, and what is left to do is said.
    """
    from incident_commander.cli.work import rotate_key

    return lambda desk: rotate_key.rotate(desk, agent, days=days, overlap_hours=overlap_hours, restart=restart)


@command(keys, "incident-commander keys guarded -n incident-commander")
@on_cluster
def guarded(namespace: NamespaceOption = OPERATOR_NAMESPACE) -> Work:
    """Prove that whoever runs this could make no Secret but the agents' keys; exit code 1 when not.

    The chart's hook begins with it. It asks for a Secret that would hold another identity's token, as a dry-run,
    and is content when admission refuses. An administrator may make any Secret, and is told so.
    """
    from incident_commander.cli.work import guarded

    return guarded.prove


@command(keys, "incident-commander keys list", name="list")
@on_cluster
def list_(namespace: NamespaceOption = OPERATOR_NAMESPACE) -> Work:
    """Show until when each agent's keys count, and which one its process signs with."""
    from incident_commander.cli.work import keyring

    return keyring.show


@command(crds, "incident-commander crds apply")
@on_cluster
def apply() -> Work:
    """Install or upgrade the CRDs. All Incidents, Agents, policies and runbooks are kept."""
    from incident_commander.cli.work import crds

    return crds.apply


@command(crds, "incident-commander crds check")
@on_cluster
def check() -> Work:
    """Say whether the cluster's CRDs are those of this version; exit code 1 when not."""
    from incident_commander.cli.work import crds

    return crds.check
