"""Show and run the write of RollbackHelmRelease with the user's own Helm."""

from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager

from incident_commander._adapters.helm import HelmProgram
from incident_commander._cli.delegated.helm_diff import render_rollback
from incident_commander._cli.render.text import styled
from incident_commander._cli.revert.barriers import explain_barrier
from incident_commander._cli.revert.writes import read_objects
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.session import CommandContext
from incident_commander._core.ports.helm import Helm
from incident_commander._processes.user_requests.helm import rollback as helm_rollback
from incident_commander.api.plan import Plan, Step
from incident_commander.errors import HelmFailed, Refusal


class RollbackFailed(CommandError):
    """``helm rollback`` has begun to write, but has not done what its preview showed."""


async def prepare_rollback(
    ctx: CommandContext, plan: Plan, steps: Sequence[Step], operator_namespace: str, *, is_undo: bool
) -> Callable[[], Awaitable[None]] | None:
    """Print and check the rollback or its undo. Return the function that runs it, or None if it has already run."""
    names = {step.delegation.helm_release for step in steps if step.delegation}
    if len(names) != 1 or any(step.target.namespace != ctx.namespace for step in steps):
        raise ctx.build_error("the plan does not name one Helm release in this namespace", "do not approve it")
    flags = {"kubeconfig": ctx.options.kubeconfig, "kube-context": ctx.options.context}
    helm = HelmProgram(ctx.namespace, names.pop() or "", flags)
    with _explain_errors(ctx, helm):
        rollback = await helm_rollback.prepare_rollback(ctx.cluster, helm, plan, steps, is_undo=is_undo)
        if rollback is None:
            ctx.out.print(styled(f"Note: Helm release {helm.release} already has that state."))
            return None
        if not is_undo:
            reversals, workloads = rollback.list_reversals(ctx.now()), await read_objects(ctx, [ctx.namespace])
            if barrier := await explain_barrier(ctx, reversals, workloads, operator_namespace, is_undo=False):
                raise ctx.build_error(barrier, "nothing was written; fix it forward with another helm upgrade")
        wanted, current = rollback.revisions.wanted.revision, rollback.revisions.current.revision
        ctx.out.print(styled(f"helm rollback {helm.release} {wanted}, from revision {current}", "bold"))
        for line in render_rollback(rollback.objects, rollback.hooks):
            ctx.out.print(line, soft_wrap=True)
        rollback.require_safe()

    async def roll_back() -> None:
        ctx.out.print(styled("Running helm rollback. It continues if this command is interrupted."))
        with _explain_errors(ctx, helm):
            await rollback.run()
        ctx.out.print(styled(f"Rolled Helm release {helm.release} back to revision {wanted}."))

    return roll_back


@contextmanager
def _explain_errors(ctx: CommandContext, helm: Helm) -> Iterator[None]:
    ctx.set_operation(f"roll back Helm release {helm.release}", ctx.namespace)
    try:
        yield
    except helm_rollback.RollbackIncomplete as error:
        raise RollbackFailed(ctx.operation, str(error), error.advice) from None
    except HelmFailed as error:
        advice = "send this command to a user with that access" if error.is_forbidden else "correct that and retry"
        code = ExitCode.FORBIDDEN if error.is_forbidden else ExitCode.NO
        raise CommandError(ctx.operation, str(error), f"nothing was written; {advice}", code) from None
    except Refusal as refusal:
        history = f"`helm history {helm.release} {ctx.flag()}` lists the revisions for a manual rollback"
        raise ctx.build_error(
            str(refusal), f"nothing was written; run this again if that has changed, or {history}"
        ) from None
