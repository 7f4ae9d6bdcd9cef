"""pauses: list the GitOps reconcilers that the executor has paused."""

from incident_commander._cli.checks.pauses import describe_pause, list_paused
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError
from incident_commander._cli.work.session import CommandContext
from incident_commander._fixes.gitops.pause import format_resume_command


async def print_pauses(ctx: CommandContext, *, check: bool) -> None:
    """Print each pause with the command that ends it. With ``check``, any pause is an error."""
    ctx.set_operation("list GitOps pauses")
    paused = await list_paused(ctx.cluster)
    for reconciler in paused:
        ctx.out.print(styled(describe_pause(reconciler, ctx.now())))
        ctx.print_command("To deploy what git has now", format_resume_command(reconciler))
    if not paused:
        ctx.out.print("The operator has paused no GitOps reconciler.")
    elif check:
        advice = "merge or commit each fix and wait for its pause to end; resuming first redeploys the fault"
        raise CommandError("remove the operator safely", "GitOps reconciliation is still paused", advice)
