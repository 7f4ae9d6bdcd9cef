"""Preview and submit a proposed fix, and follow it to its verdict."""

from incident_commander._cli.options import Output
from incident_commander._cli.propose.arguments import FixArguments, Options, build_request, build_usage_error
from incident_commander._cli.propose.render import print_preview, print_verdict
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import CommandContext, create_console
from incident_commander._cli.work.span import parse_duration_option
from incident_commander._facts.text.phrases import format_time_of_day
from incident_commander._processes.user_requests.errors import DecisionRefused, InvalidRequest, PermissionMissing
from incident_commander._processes.user_requests.fix_proposals import client
from incident_commander._processes.user_requests.fix_proposals.result import FixProposalResult, build_result
from incident_commander.api.fix_proposal import FixPhase, FixProposal, FixVerdict
from incident_commander.api.fix_proposal.preview import FixPreview

_EXIT_CODES = {
    FixVerdict.REMEDIATED: ExitCode.DONE,
    FixVerdict.NO_HARM: ExitCode.DONE,
    FixVerdict.UNVERIFIED: ExitCode.REGRESSED,
    FixVerdict.REFUSED: ExitCode.REFUSED,
    FixVerdict.REJECTED: ExitCode.REJECTED,
    FixVerdict.WITHDRAWN: ExitCode.REJECTED,
    FixVerdict.UNDONE: ExitCode.UNDONE,
}
_ERROR_CODES = {InvalidRequest: ExitCode.USAGE, PermissionMissing: ExitCode.FORBIDDEN}


async def propose(ctx: CommandContext, fix: FixArguments, options: Options) -> ExitCode:
    """Run the command. With -o, standard output has one document, and all other text goes to standard error."""
    seconds = parse_duration_option(options.timeout, "--timeout", "propose the fix").total_seconds()
    stdout, preview, name = ctx.out, None, options.follow or options.withdraw
    if name and (fix != FixArguments() or options.dry_run or options.again or (options.follow and options.withdraw)):
        raise build_usage_error("--follow and --withdraw exclude each other, --dry-run and the options of a new fix")
    if options.output is not Output.TABLE:
        ctx.out = create_console(stderr=True)
    try:
        if options.withdraw:
            author = await ctx.username()
            ctx.set_operation(f"withdraw FixProposal {ctx.namespace}/{name}", ctx.namespace)
            ctx.confirm(f"Withdraw {name}, and undo it if it was applied?", yes=options.yes)
            await client.withdraw_fix(ctx.cluster, ctx.namespace, options.withdraw, author=author)
        elif not name:
            preview, name = await _submit(ctx, fix, options)
        result = await _follow(ctx, name, seconds if options.wait else 0) if name else None
    except DecisionRefused as error:
        code = next((code for kind, code in _ERROR_CODES.items() if isinstance(error, kind)), ExitCode.NO)
        raise CommandError(ctx.operation, str(error), error.advice, code) from None
    if options.output is not Output.TABLE:
        document = {"preview": preview and preview.to_json(), "result": result and result.to_json()}
        print_data(stdout, document, options.output)
    if result is None:
        return ExitCode.REFUSED if preview and preview.refusals else ExitCode.DONE
    if not result.finished or result.verdict is None:
        return ExitCode.UNDECIDED if options.wait else ExitCode.DONE
    if options.withdraw:
        return ExitCode.REFUSED if result.verdict in client.APPLIED_VERDICTS else ExitCode.DONE
    return _EXIT_CODES[result.verdict]


async def _submit(ctx: CommandContext, fix: FixArguments, options: Options) -> tuple[FixPreview | None, str | None]:
    """Return the preview, unless this is a retry, and the FixProposal's name if there is one."""
    request, selection = await build_request(ctx, fix, options)
    if request is None:
        print_preview(ctx.out, refused := selection.add_findings(FixPreview()), ctx.namespace)
        ctx.out.print("Nothing was submitted.")
        return refused, None
    spec = request.to_spec(await ctx.username())
    clock = client.RealTimeClock(ctx.now)
    ctx.set_operation("propose the fix", ctx.namespace)
    # A retry skips the preview, which would find nothing left to change.
    earlier = None if options.dry_run else await client.find_submitted_fix(ctx.cluster, ctx.namespace, spec, ctx.now())
    after = earlier.metadata.name if earlier else None
    if earlier and not (options.again and client.is_settled(earlier)):
        ctx.out.print(styled(f"You already submitted this fix as {after}. After its verdict, --again repeats it."))
        return None, after
    preview = selection.add_findings(await client.preview_fix(ctx.cluster, ctx.namespace, spec, clock=clock))
    print_preview(ctx.out, preview, ctx.namespace)
    if preview.refusals or options.dry_run:
        ctx.out.print("Nothing was submitted.")
        return preview, None
    ctx.confirm("Submit this fix?", yes=options.yes)
    name = (await client.submit_fix(ctx.cluster, ctx.namespace, spec, clock=clock, after=after)).proposal.metadata.name
    ctx.out.print(styled(f"Submitted {name}.{' Ctrl-C does not cancel it.' * options.wait}"))
    return preview, name


async def _follow(ctx: CommandContext, name: str, seconds: float) -> FixProposalResult:
    shown = ""

    def print_progress(proposal: FixProposal) -> None:
        nonlocal shown
        state = build_result(proposal)
        awaits_approval = state.phase is FixPhase.AWAITING_APPROVAL and not proposal.spec.withdrawn
        message = state.message.removeprefix(f"{state.phase.lower()}: ")
        line = f"{state.phase}: {message}" if message and not awaits_approval else state.phase.value
        if line == shown or state.phase is FixPhase.FINISHED:
            return
        shown = line
        ctx.out.print(styled(f"{format_time_of_day(ctx.now())}  {line}"))
        if awaits_approval:
            ctx.print_command("To approve", f"{ctx.program} approve {state.incident} {ctx.flag()}")

    ctx.set_operation(f"follow FixProposal {ctx.namespace}/{name}", ctx.namespace)
    clock = client.RealTimeClock(ctx.now)
    proposal = await client.wait_for_fix(
        ctx.cluster, ctx.namespace, name, clock=clock, timeout_seconds=seconds, on_progress=print_progress
    )
    print_progress(proposal)
    result = build_result(proposal)
    if not result.finished:
        ctx.print_command("No verdict yet. To follow", f"{ctx.program} propose --follow {name} {ctx.flag()}")
        return result
    print_verdict(ctx.out, result)
    if result.incident:
        ctx.print_command("Details", f"{ctx.program} show {result.incident} {ctx.flag()}")
    return result
