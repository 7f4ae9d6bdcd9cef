"""Build the report from a campaign's totals."""

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import asdict, astuple

from incident_commander._facts.redaction.outbound import redact
from incident_commander._fixes.planning.policy import select_policy, split_policy_names
from incident_commander._fixes.planning.runbooks import builtin_runbooks
from incident_commander.api.incident import Phase
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import PolicyMatch
from incident_commander.api.statement import Severity
from incident_rehearsal._campaign.families import FAMILIES, safe_fixes
from incident_rehearsal._campaign.inputs.loading import LoadedInputs
from incident_rehearsal._campaign.model import Block, Trial, Verdict
from incident_rehearsal._campaign.proposers.catalogue import FIX_KINDS
from incident_rehearsal._campaign.proposers.proposer import NO_INCIDENT
from incident_rehearsal._campaign.report import schema
from incident_rehearsal._campaign.report.text import describe_trial
from incident_rehearsal._campaign.shrink import ShrunkTrial, count_parts
from incident_rehearsal._campaign.summary import Summary, Totals, list_violations
from incident_rehearsal._simulator.objects import dig

MAX_BUCKETS = 12
_PRESET_ONLY = {family.name for family in safe_fixes.FAMILIES}


def build_report(
    summary: Summary, loaded: LoadedInputs, run: schema.RunInfo, cases: Mapping[str, schema.ShrunkCase]
) -> schema.Report:
    """Build a campaign's report. ``cases`` has the shrunk case of each invariant that has one."""
    actions = {
        runbook.metadata.name: {step.action for step in runbook.spec.steps} - {ActionName.ESCALATE}
        for runbook in (*builtin_runbooks(), *loaded.inputs.runbooks)
    }
    custom = {runbook.metadata.name for runbook in loaded.inputs.runbooks}
    warnings = list(loaded.warnings)
    if run.interrupted:
        warnings.append("The campaign was interrupted. Only finished trials are counted.")
    elif not summary.overall.fixable and not warnings:
        warnings.append("No trial had an outage that an allowed action can fix, so recovery was not measured.")
    return schema.Report(
        passed=not summary.failures and not run.interrupted,
        run=run,
        warnings=warnings,
        resilience_score=summary.overall.compute_score(),
        overall=_build_results(summary.overall),
        mttr=_build_recovery_times(summary.overall),
        failures=[
            schema.Failure(
                invariant=invariant,
                trials=examples.count,
                seeds=list(examples.messages),
                message=redact(examples.messages[min(examples.messages)]),
                replay=f"{run.command} --seed {min(examples.messages)} --trace",
                shrunk=cases.get(invariant),
            )
            for invariant, examples in sorted(summary.failures.items())
        ],
        blocked_fixes=[
            schema.BlockedFix(
                **asdict(block) | {"message": redact(examples.messages[min(examples.messages)])},
                locations=_locate_block(block, loaded, actions.get(block.runbook, set())),
                trials=examples.count,
                seeds=list(examples.messages),
            )
            for block, examples in sorted(
                summary.blocks.items(), key=lambda item: (not item[0].deciding, -item[1].count, astuple(item[0]))
            )
        ],
        missed_fixes=[
            schema.MissedFix(
                families=list(families),
                reason=reason,
                message=redact(examples.messages[min(examples.messages)]),
                operator_fault=operator_fault,
                trials=examples.count,
                seeds=list(examples.messages),
            )
            for (families, reason, operator_fault), examples in sorted(
                summary.misses.items(), key=lambda item: (-item[1].count, item[0])
            )
        ],
        byzantine=_build_results(summary.byzantine),
        undisrupted=_build_results(summary.undisrupted),
        disruptions={kind: _build_results(totals) for kind, totals in sorted(summary.disruptions.items())},
        families={family: _build_results(totals) for family, totals in sorted(summary.families.items())},
        narrowed_approvals=summary.narrowed_approvals,
        proposed_fixes_by_phase=_count_verdicts(summary.proposed_by_phase, (NO_INCIDENT, *map(str, Phase))),
        proposed_fixes_by_kind=_count_verdicts(summary.proposed_by_kind, FIX_KINDS),
        untested_families=sorted(
            FAMILIES.keys() - summary.families.keys() - (set() if loaded.inputs.preset else _PRESET_ONLY)
        ),
        runbooks=[
            schema.RunbookCoverage(
                name=name,
                custom=name in custom,
                executed=summary.runbooks[name],
                blocked=summary.blocked_runbooks[name],
            )
            for name in sorted(actions, key=lambda name: (name not in custom, -summary.runbooks[name], name))
            if actions[name]
        ],
        actions=dict(sorted(summary.actions.items())),
        not_simulated=dict(loaded.not_simulated),
    )


def build_shrunk_case(original: Trial, shrunk: ShrunkTrial, invariant: str) -> schema.ShrunkCase:
    """Describe a shrunk trial for the report."""
    return schema.ShrunkCase(
        minimal=shrunk.is_minimal,
        original_parts=count_parts(original),
        parts=describe_trial(shrunk.trial),
        message=redact(list_violations(shrunk.result)[invariant]),
        trace=[redact(line) for line in shrunk.result.trace],
    )


def _count_verdicts(counts: Mapping[str, Counter[str]], groups: Iterable[str]) -> dict[str, dict[str, int]]:
    """Include the empty groups if there was any FixProposal, so that gaps in a run are visible."""
    return {group: dict(sorted(counts.get(group, Counter()).items())) for group in groups if counts}


def _build_results(totals: Totals) -> schema.Results:
    return schema.Results(
        trials=totals.trials,
        incidents=totals.incidents,
        restored=totals.verdicts[Verdict.RESTORED],
        untouched=totals.verdicts[Verdict.UNTOUCHED],
        harmed=totals.verdicts[Verdict.HARMED],
        falsely_declared=totals.verdicts[Verdict.FALSELY_DECLARED],
        failed=totals.failed,
        fixable=totals.fixable,
        safe_recoveries=totals.safe_recoveries,
        safe_recovery_rate=totals.safe_recoveries / totals.fixable if totals.fixable else None,
        no_change=totals.no_change,
        correctly_unchanged=totals.correctly_unchanged,
        median_recovery_seconds=totals.compute_percentile(50),
        missed_seeds=list(totals.missed.messages),
    )


def _build_recovery_times(totals: Totals) -> schema.RecoveryTimes:
    """Summarise recovery times as a mean, percentiles and a histogram with buckets of whole minutes."""
    times = totals.recovery_seconds
    width = 60 * (max(times, default=0) // (60 * MAX_BUCKETS) + 1)
    buckets = Counter(seconds // width for seconds in times.elements())
    return schema.RecoveryTimes(
        mean_seconds=round(sum(times.elements()) / times.total()) if times else None,
        p50_seconds=totals.compute_percentile(50),
        p95_seconds=totals.compute_percentile(95),
        max_seconds=totals.compute_percentile(100),
        histogram=[
            schema.Bucket(from_seconds=n * width, count=buckets[n]) for n in range(max(buckets, default=-1) + 1)
        ],
    )


def _locate_block(block: Block, loaded: LoadedInputs, actions: set[ActionName]) -> list[str]:
    """Return ``file:line`` of the blocking field. Of several matching policies, only the strictest are listed."""
    policies = [
        policy.model_copy(update={"spec": policy.spec.model_copy(update={"match": PolicyMatch()})})
        for policy in loaded.inputs.policies
        if policy.metadata.name in split_policy_names(block.policy)
    ]
    merged = select_policy(policies, namespace="", labels={}, severity=Severity.CRITICAL, target_kind="")
    if merged is None or not block.field:
        return []
    path = block.field.split(".")
    if block.field == "spec.actions":
        strictest = [policy for policy in policies if actions - set(policy.spec.actions)]
    else:
        strictest = [policy for policy in policies if dig(policy.to_json(), *path) == dig(merged.to_json(), *path)]
    sources = [loaded.policy_sources[policy.metadata.name] for policy in strictest or policies]
    return [
        source.locate(block.field) + (" (default)" if dig(source.body, *path) is None else "") for source in sources
    ]
