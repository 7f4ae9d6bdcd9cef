"""``preset check``: refuse an install or upgrade that would apply more without approval than the user chose."""

from collections.abc import Sequence

from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.policy import Mode
from incident_commander.api.presets import Preset
from incident_commander.errors import NotFound
from incident_commander.settings import PREFIX

_SET_APPROVE = """kubectl patch remediationpolicy NAME --type merge -p '{"spec":{"mode":"Approve"}}'"""


async def check(ctx: CommandContext, preset: Preset) -> None:
    """Raise ``CommandError`` (exit code 1) if a policy in mode Auto forbids installing the chart with ``preset``."""
    if preset.can_write and (names := ", ".join(await _list_automatic_policies(ctx))):
        ctx.set_operation(f"install the preset {preset}")
        if preset is Preset.APPROVE:
            raise ctx.build_error(
                f"it allows no policy in mode Auto, but found {names}",
                f"set preset=auto, or change each policy: {_SET_APPROVE}",
            )
        if _lacks_a_source(await ctx.cluster.list(kinds.DEPLOYMENT, ctx.namespace)):
            raise ctx.build_error(
                "the upgrade turns on detection, forecasts or proposed fixes, which could start fixes without "
                f"approval under {names}",
                f"change each policy for the upgrade: {_SET_APPROVE}\n"
                "Return to mode Auto afterwards, with detection: Alerts if only your alerts may start a fix",
            )
    ctx.out.print(f"the stored policies allow the preset {preset}")


async def _list_automatic_policies(ctx: CommandContext) -> list[str]:
    ctx.set_operation("list RemediationPolicies")
    try:
        policies = await ctx.cluster.list(kinds.REMEDIATION_POLICY)
    except NotFound:  # The CRDs are installed after this check.
        return []
    return [fields.name(policy) for policy in policies if fields.text(policy, "spec", "mode") == Mode.AUTO]


def _lacks_a_source(deployments: Sequence[Object]) -> bool:
    """Return True for an installation from before the value ``preset`` that left a source of fixes off."""
    variables = {
        fields.name(deployment): {
            fields.text(variable, "name")
            for container in fields.items(deployment, "spec", "template", "spec", "containers")
            for variable in fields.items(container, "env")
        }
        for deployment in deployments
    }
    installed = variables.get("coordinator") or variables.get("all-in-one")
    if installed is None or f"{PREFIX}PRESET" in installed:
        return False
    if "detector" not in variables or f"{PREFIX}FIX_PROPOSALS" not in installed:
        return True
    has_analysis = "scanner" in variables and f"{PREFIX}DETECTOR_CHANGE_ANALYSIS" in installed
    return f"{PREFIX}PROMETHEUS_URL" in installed and not has_analysis
