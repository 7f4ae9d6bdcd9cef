"""The approval rules, which are the evidence for the facts of the autonomy table."""

from collections.abc import Callable
from enum import Flag
from typing import NamedTuple

from incident_commander._core.tables.autonomy.facts import Author, Consent, Disruption, Intent, Link, WayBack
from incident_commander._fixes.actions.job_risks import explain_interruption
from incident_commander._fixes.actions.restore.step import explain_doubt
from incident_commander._fixes.planning.approval import (
    callers,
    harmful_changes,
    intent,
    onset,
    permissions,
    proof,
    protective_edits,
    revisions,
)
from incident_commander._fixes.planning.approval.backends import explain_mixed_backends
from incident_commander._fixes.planning.approval.cutovers import explain_cutover
from incident_commander._fixes.planning.approval.delegation import explain_delegation
from incident_commander._fixes.planning.approval.derivation import Derivation
from incident_commander._fixes.planning.approval.earlier_plans import explain_undone_revert, explain_withdrawn_request
from incident_commander._fixes.planning.approval.moved_data import explain_moved_data
from incident_commander._fixes.planning.approval.notes import explain_authors_note
from incident_commander._fixes.planning.approval.programs import explain_other_program, explain_removed_program
from incident_commander._fixes.planning.approval.proposers import explain_reduced_capacity, explain_untrusted_proposer
from incident_commander._fixes.planning.approval.release_jobs import (
    explain_early_start,
    explain_migration_job,
    explain_release_job,
    explain_running_job,
    explain_unwatched_jobs,
)
from incident_commander._fixes.planning.approval.secret_edits import explain_unrestored_secret
from incident_commander._fixes.planning.approval.several_settings import explain_several_settings
from incident_commander._fixes.planning.approval.timed_groups import explain_timed_group
from incident_commander._fixes.planning.approval.unrestored_config import explain_unrestored_config
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._fixes.planning.autonomy import disruption, link
from incident_commander._fixes.planning.blast_radius import explain_pending_config
from incident_commander._fixes.planning.custom_fixes import explain_custom_fix
from incident_commander._fixes.planning.data import explain_data_loss
from incident_commander._fixes.planning.prevention import check_prevention


class WriteRule(NamedTuple):
    """A rule that judges one write from the objects alone. Its test describes what it found, if it applies."""

    code: str
    description: str
    test: Callable[[Write], str | None]
    value: Flag = WayBack.UNKNOWN
    """The value that it gives a fact. With ``weigh``, the executor assumes this most favourable one."""
    weigh: Callable[[Derivation], Flag] | None = None
    """Chooses the value from the diagnosis. The reference quotes its docstring after the first sentence."""
    brief: Callable[[Derivation], str] | None = None
    """The finding for an approver, if the test's names a policy's field."""


class PlanRule(NamedTuple):
    """A rule that needs the diagnosis, the Runbook or the objects of all steps."""

    code: str
    description: str
    test: Callable[[Derivation], str | None]
    value: Flag = WayBack.UNKNOWN
    weigh: Callable[[Derivation], Flag] | None = None
    brief: Callable[[Derivation], str] | None = None


def _weigh_approver(derivation: Derivation) -> Flag:
    """Weigh a required permission. Consent `Required`, or Author `Proposer` for a FixProposal."""
    return Author.PROPOSER if derivation.plan.fix_proposal else Consent.REQUIRED


def _summarize_custom_fix(derivation: Derivation) -> str:
    subject = "the proposed fix" if derivation.plan.fix_proposal else f"Runbook {derivation.plan.runbook}"
    return f"{subject} is a team's own fix, which needs approval"


def _weigh_migration(derivation: Derivation) -> Flag:
    """Weigh a migration. WayBack `Unsafe` if it was observed, else `Unknown`."""
    return WayBack.UNSAFE if "migrated" in derivation.hypothesis.facts else WayBack.UNKNOWN


RULES: tuple[WriteRule | PlanRule, ...] = (
    WriteRule(
        "InterruptedJob",
        "The step suspends a Job with `evenIfUnsafe`, so its work may not be safe to repeat.",
        lambda w: explain_interruption(w.situation.target, w.situation.related) if w.step.interrupts_job else None,
        value=WayBack.UNKNOWN,
    ),
    WriteRule(
        "ApproverPermissions",
        "The step reverts a creation or a deletion, or a change to a NetworkPolicy, ResourceQuota or LimitRange, "
        "or it scales a workload from or to zero (except to revert the last scaling, if no other rule applies), "
        "or it suspends a Job with `evenIfUnsafe`, "
        "or it comes from a FixProposal or a standing Runbook and is not low-risk.",
        lambda w: permissions.explain_required_approver(w.step, w.plan),
        value=Consent.REQUIRED,
        weigh=_weigh_approver,
    ),
    WriteRule(
        "ApproverWrites",
        "The executor has no permission for the write, so the approver makes it with their own credentials.",
        explain_delegation,
        value=Consent.REQUIRED,
    ),
    WriteRule(
        "ProposedFix",
        "The plan comes from a low-risk FixProposal whose author is not listed in `autoProposers`, "
        "or that was proposed over HTTP through the MCP server.",
        lambda w: explain_untrusted_proposer(w.plan, w.policy),
        value=Author.PROPOSER,
        brief=lambda d: "a proposed fix needs approval",
    ),
    WriteRule(
        "ReducedCapacity",
        "A FixProposal or a standing Runbook lowers replicas, HPA bounds, requests or limits.",
        explain_reduced_capacity,
        value=Consent.REQUIRED,
    ),
    PlanRule(
        "Unproven",
        "The evidence suggests the fix, but the harm was not measured or has another explanation.",
        lambda d: proof.explain_missing_proof(d.plan, d.hypothesis),
        value=Link.FITTING,
        weigh=link.weigh_missing_proof,
    ),
    PlanRule(
        "ForwardedAlert",
        "The Incident has an alert that a caller in another namespace of its group forwarded.",
        lambda d: proof.explain_forwarded_alert(d.incident, d.plan),
        value=Consent.REQUIRED,
    ),
    PlanRule(
        "CustomFix",
        "The plan runs a custom fix or acts without a diagnosis, and its Runbook is not listed in `autoRunbooks`.",
        lambda d: explain_custom_fix(d.plan, d.runbook, d.policy),
        value=Consent.REQUIRED,
        brief=_summarize_custom_fix,
    ),
    PlanRule(
        "Prevention",
        "The plan acts on a forecast, unless it only restarts a stateless Deployment for its memory or certificate "
        "under `prevention: Auto`.",
        lambda d: check_prevention(d.incident, d.plan, d.policy, (s.target for s in d.situations.values())),
        value=Consent.REQUIRED,
        brief=lambda d: "the plan acts on a forecast, before anything has failed",
    ),
    WriteRule(
        "UnfitRevision",
        "The restored pod template was withdrawn or has failed.",
        revisions.explain_unfit_revision,
        value=WayBack.UNSAFE,
    ),
    PlanRule(
        "UnprovenRevision",
        "Nothing shows that the restored revision was healthy, or that the current one fails.",
        lambda d: revisions.explain_unproven_revision(d.plan, d.hypothesis, d.situations),
        value=WayBack.UNKNOWN,
    ),
    WriteRule(
        "NewerCaller",
        "A configured caller of the target, or a producer for its queue, was released since the reverted change.",
        callers.explain_newer_caller,
        value=WayBack.UNKNOWN,
    ),
    PlanRule(
        "TooFewPods",
        "Replacing the pods would fall below `limits.minHealthyPercent` or a PodDisruptionBudget.",
        disruption.explain_shortfalls,
        value=Disruption.NONE,
        weigh=disruption.weigh_shortfalls,
        brief=disruption.summarize_shortfalls,
    ),
    PlanRule(
        "PossibleMigration",
        "The logs cannot rule out that the reverted release migrated data, or an unknown image follows a migration.",
        lambda d: revisions.explain_reported_migration(d.plan, d.hypothesis, d.situations),
        value=WayBack.UNKNOWN,
        weigh=_weigh_migration,
    ),
    PlanRule(
        "LostFirstLog",
        "Nothing suggests a migration, but the log of the new image's first start is unavailable.",
        lambda d: revisions.explain_lost_first_log(d.plan, d.hypothesis, d.situations),
    ),
    WriteRule(
        "Downgrade",
        "The step goes back behind a recorded migration, a newer image that could write to a persistent volume, "
        "or a release whose logs are gone.",
        revisions.explain_crossed_upgrade,
        value=WayBack.UNKNOWN,
    ),
    WriteRule(
        "ReleaseJob",
        "A Job, hook or init container that could change data ran with the replaced image, or since.",
        explain_release_job,
    ),
    WriteRule(
        "MigrationJob",
        "The plan reverts only settings, but a Job that is neither a hook nor scheduled ran in the 30 minutes before "
        "the workload's last rollout, or since.",
        explain_migration_job,
    ),
    PlanRule(
        "UndoneRevert",
        "The plan reverts fields that an earlier fix of this Incident wrote, and that fix was undone.",
        explain_undone_revert,
    ),
    PlanRule(
        "WithdrawnRequest",
        "An earlier request of this Incident was replaced because its evidence changed.",
        explain_withdrawn_request,
        value=Consent.REQUIRED,
    ),
    WriteRule(
        "TimedGroup",
        "The plan reverts several workloads that neither Helm, Argo CD nor Flux changed last, so only time joins them.",
        explain_timed_group,
        value=Consent.REQUIRED,
    ),
    WriteRule(
        "RunningJob",
        "A Job that is neither a hook nor scheduled began in the last 30 minutes, is still running, and may share data "
        "with the workload.",
        explain_running_job,
        value=Link.SHARED,
    ),
    WriteRule(
        "EarlyStart",
        "The step starts a workload that was scaled to zero, while a Job that may share data with it is running.",
        explain_early_start,
        value=WayBack.UNSAFE,
    ),
    WriteRule(
        "UntestedRollout",
        "Deleting a StatefulSet's blocking pod resumes the rollout of a revision that has no ready pod.",
        revisions.explain_untested_rollout,
    ),
    WriteRule(
        "VersionJump",
        "The replaced image has run, and its tag is a new major version or skips a minor one.",
        revisions.explain_version_jump,
    ),
    WriteRule(
        "QuietLog",
        "The replaced image has run, and the pod template or a ConfigMap sets a log level above info.",
        revisions.explain_quiet_log,
    ),
    WriteRule(
        "UnwatchedJobs",
        "The change journals were not watching Jobs during the release, so a deleted hook may be unknown.",
        explain_unwatched_jobs,
    ),
    WriteRule(
        "UnrestoredSecret",
        "The reverted change may also have changed a Secret that the pods read.",
        explain_unrestored_secret,
    ),
    PlanRule(
        "UnrestoredConfig",
        "The restored pods would start with a ConfigMap that the same deployment changed and the plan does not revert.",
        explain_unrestored_config,
    ),
    WriteRule(
        "LocalData",
        "Replacing the pods deletes `emptyDir` data that other replicas may not have.",
        lambda w: explain_data_loss(w.plan),
        value=WayBack.UNSAFE,
    ),
    PlanRule(
        "PendingConfig",
        "The new pods would load configuration edits that have not been rolled out.",
        lambda d: explain_pending_config(d.plan.blast_radius, d.runbook, d.hypothesis),
        value=WayBack.UNKNOWN,
    ),
    WriteRule(
        "SideEffects",
        "The pods are protected or recovering data, or their replacements could differ or fail to start.",
        lambda w: "; ".join(dict.fromkeys(w.impact.differences)),
        value=WayBack.UNKNOWN,
    ),
    PlanRule(
        "InexactRevert",
        "The plan reverts only a part of the change, or also discards a later release.",
        lambda d: proof.explain_inexact_revert(d.plan, d.hypothesis),
        value=WayBack.UNKNOWN,
    ),
    PlanRule(
        "UnusualEdit",
        "The reverted edit was repeated, stopped a workload, or set a field such as a Service's `externalName`.",
        lambda d: proof.explain_unusual_edit(d.plan, d.hypothesis),
        value=Intent.PROTECTIVE,
    ),
    WriteRule(
        "IncompleteRestore",
        "A changed value is redacted, the restored object refers to a missing backend or configuration, or a "
        "workload with volume claims is scaled.",
        lambda w: explain_doubt(w.step, w.situation, w.plan.steps),
        value=WayBack.UNKNOWN,
    ),
    WriteRule(
        "SharedConfig",
        "Another workload may rely on the ConfigMap edit.",
        harmful_changes.explain_relying_reader,
        value=WayBack.UNKNOWN,
    ),
    PlanRule(
        "LowConfidence",
        "The diagnosis is confident enough to offer the revert, but not to run it.",
        lambda d: proof.explain_weak_diagnosis(d.plan, d.hypothesis, d.situations),
        value=Link.FITTING,
        weigh=link.weigh_low_confidence,
    ),
    PlanRule(
        "FailureOnset",
        "The workload was failing before the change, or ran healthily for minutes after it.",
        lambda d: onset.find_onset_conflict(d.plan, d.hypothesis, d.situations),
        value=Link.SHARED,
    ),
    PlanRule(
        "FailingDependency",
        "New pods would probably fail like the current ones, for example because a dependency is unreachable.",
        lambda d: onset.find_dependency_conflict(d.plan, d.hypothesis),
        value=Link.SHARED,
    ),
    PlanRule(
        "SelfReportedFailure",
        "The plan only replaces pods, none is ready, and the application answers its probe with an error status.",
        lambda d: onset.explain_self_reported_failure(d.plan, d.hypothesis),
        value=Link.SHARED,
    ),
    WriteRule(
        "ChangedAddress",
        "The reverted change moved the address of a database, a bucket, a queue or an external service.",
        protective_edits.explain_changed_address,
        value=WayBack.UNKNOWN,
    ),
    WriteRule(
        "MovedData",
        "The reverted change selected another persistent volume, or another folder on one.",
        explain_moved_data,
    ),
    WriteRule(
        "Cutover",
        "The reverted change moved traffic to another instance of the same application.",
        explain_cutover,
    ),
    WriteRule(
        "MixedBackends",
        "The restored selector of a Service matches the pods of several workloads.",
        explain_mixed_backends,
    ),
    WriteRule(
        "OtherProgram",
        "The reverted change gave a container another executable, subcommand or script, which is running or has run "
        "as an init container.",
        explain_other_program,
    ),
    WriteRule(
        "RemovedProgram",
        "The revert brings back a container that the change removed, or an init container's earlier command, and that "
        "container can reach data.",
        explain_removed_program,
    ),
    WriteRule(
        "AuthorsNote",
        "An annotation of a reverted object, or a comment that the edit added, forbids a revert or says that the "
        "change is deliberate or for security; or it came with the change and is a sentence of eight or more words.",
        explain_authors_note,
        value=Intent.PROTECTIVE,
    ),
    WriteRule(
        "ProtectiveEdit",
        "The step reverts or counteracts a change to a credential, access control, a rate limit or a maintenance "
        "switch, a cordon, or scaling to zero.",
        protective_edits.explain_protective_edit,
        value=Intent.PROTECTIVE,
    ),
    PlanRule(
        "SeveralSettings",
        "The plan reverts more than one variable, option or line of configuration, and no image.",
        explain_several_settings,
    ),
    WriteRule(
        "SensitiveEdit",
        "A harmful change involves a credential, a database or external address, access control, a maintenance "
        "switch or scaling to zero.",
        harmful_changes.explain_sensitive_edit,
        value=Intent.PROTECTIVE,
    ),
    WriteRule(
        "HarmfulEdit",
        "A harmful change is a valid edit of a setting, rather than a release.",
        harmful_changes.explain_valid_edit,
        value=Intent.ORDINARY,
    ),
    WriteRule(
        "UserEdit",
        "The step reverts or counteracts a user's valid edit, such as a scale-down, without measured harm.",
        intent.explain_user_edit,
        value=Link.FITTING,
        weigh=link.weigh_user_edit,
    ),
    PlanRule(
        "AcceptedEdit",
        "No error shows that the application rejects the reverted ConfigMap or CronJob edit.",
        lambda d: intent.explain_accepted_edit(d.plan, d.hypothesis, d.situations),
        value=Link.FITTING,
        weigh=link.weigh_user_edit,
    ),
    WriteRule(
        "RecordedVersion",
        "The step restores a version from the change journal, for example of a re-created object.",
        proof.explain_recorded_version,
        value=WayBack.SAFE,
    ),
    PlanRule(
        "LastWorkingState",
        "The plan returns to the last state that worked, for example across several releases.",
        lambda d: proof.explain_last_working_state(d.plan, d.hypothesis),
        value=WayBack.SAFE,
    ),
    PlanRule(
        "QueueWorker",
        "The failure shows only in a queue's backlog and consumption.",
        lambda d: proof.explain_worker_fix(d.plan, d.hypothesis),
        value=Link.FITTING,
        weigh=link.weigh_worker_fix,
    ),
)
"""The rules, in the order in which ``Plan.approval_reason`` gives their reasons."""
