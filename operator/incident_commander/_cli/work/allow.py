"""allow: re-enable fixes of one object."""

from incident_commander._cli.render.text import styled
from incident_commander._cli.work.session import FIELD_MANAGER, CommandContext
from incident_commander._cli.work.targets import TARGETS, parse_target
from incident_commander.api import kinds
from incident_commander.api.meta import format_time
from incident_commander.api.names import ANNOTATION_ALLOWED_SINCE


async def allow_fixes(ctx: CommandContext, target: str) -> None:
    """Set the object's ``allowed-since`` annotation to the current time."""
    operation = f"re-enable fixes of {target}"
    kind, name = parse_target(target, operation, (*TARGETS, (kinds.CONFIG_MAP, ("cm",))))
    namespace = ctx.namespace if kind.namespaced else None
    ctx.set_operation(operation, namespace)
    change = {"metadata": {"annotations": {ANNOTATION_ALLOWED_SINCE: format_time(ctx.now())}}}
    await ctx.merge(kind, namespace, name, change, FIELD_MANAGER)
    subject = f"{kind.kind}/{name}" + (f" in namespace {namespace}" if namespace else "")
    ctx.out.print(styled(f"Fixes of {subject} are re-enabled."))
    ctx.out.print("Earlier undos, rejections and repeated fixes no longer block them.")
