"""Commands that install keys and CRDs, run by the chart's hook Job or an administrator."""

from typing import Annotated

import typer

from incident_commander._cli.cluster_command import Work, on_cluster
from incident_commander._cli.options import command, group
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.presets import Preset
lazy from incident_commander._cli.work import crds as crds_work
lazy from incident_commander._cli.work import guarded as guarded_work
lazy from incident_commander._cli.work import keyring, preset_check, rotate_key

keys = group("Manage the agents' signing keys.\n\nEach private key is in a Secret, and its public key in the Agent.")
crds = group("Install or check this version's CRDs.")
presets = group("Check a chart preset against the cluster.")

NamespaceOption = Annotated[str, typer.Option("--namespace", "-n", help="Namespace of the operator.")]
DaysOption = Annotated[int, typer.Option(help="Validity of a new key, in days.", min=1, max=3650)]


@command(keys, "incident-commander keys init -n incident-commander")
@on_cluster
def init(days: DaysOption = 365, namespace: NamespaceOption = OPERATOR_NAMESPACE) -> Work:
    """Create any missing agent keys.

    Existing keys are unchanged, so this is safe to repeat. The chart runs it on every install and upgrade.
    """
    return lambda desk: keyring.init(desk, days=days)


@command(keys, "incident-commander keys rotate diagnosis --overlap-hours 24")
@on_cluster
def rotate(
    agent: Annotated[str, typer.Argument(help="Name of the Agent. Built-in agents are named after their role.")],
    days: DaysOption = 365,
    overlap_hours: Annotated[
        int, typer.Option(help="Hours for which the old keys remain valid.", min=0, max=24 * 90)
    ] = 24,
    restart: Annotated[bool, typer.Option(help="Restart the agent's Deployment to load the new key.")] = True,
    namespace: NamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Rotate an agent's signing key.

    Publishes the new public key, replaces the Secret, sets the old keys' expiry and restarts the agent, in that order.
    Existing signatures remain valid during the overlap. If a write fails, the old keys stay valid and the remaining
    steps are printed.
    """
    return lambda desk: rotate_key.rotate(desk, agent, days=days, overlap_hours=overlap_hours, restart=restart)


@command(keys, "incident-commander keys guarded -n incident-commander")
@on_cluster
def guarded(namespace: NamespaceOption = OPERATOR_NAMESPACE) -> Work:
    """Check that the caller can create only key Secrets.

    The chart's hook runs this first. It dry-runs the creation of another ServiceAccount's token Secret, and exits with
    1 unless the admission policy denies it. It fails for administrators, who can create any Secret.
    """
    return guarded_work.verify_restriction


@command(keys, "incident-commander keys list", name="list")
@on_cluster
def list_(namespace: NamespaceOption = OPERATOR_NAMESPACE) -> Work:
    """List agent keys, their expiry and which are in use."""
    return keyring.show


@command(crds, "incident-commander crds apply")
@on_cluster
def apply() -> Work:
    """Install or upgrade the CRDs. Existing Incidents, Agents, policies and Runbooks are preserved."""
    return crds_work.apply


@command(crds, "incident-commander crds check")
@on_cluster
def check() -> Work:
    """Check that the installed CRDs match this version. Exits with 1 if they differ."""
    return crds_work.check


@command(presets, "incident-commander preset check approve", name="check")
@on_cluster
def check_preset(
    preset: Annotated[Preset, typer.Argument(help="The chart value preset.")],
    namespace: NamespaceOption = OPERATOR_NAMESPACE,
) -> Work:
    """Check that the stored policies allow this preset.

    The chart runs this before every install and upgrade. It exits with 1 if a policy is in mode Auto and the preset is
    approve, or if the upgrade would turn on detection under such a policy.
    """
    return lambda ctx: preset_check.check(ctx, preset)
