"""The approval rules. Each can only make one fact of the autonomy table worse, so none makes a write automatic."""

from enum import Enum, Flag
from typing import NamedTuple

from incident_commander._core.tables.autonomy.facts import Author, Consent, Disruption, Intent, Link, WayBack


class Objection(NamedTuple):
    """When a rule applies, and the value that it gives a fact. The name of its enum member is its stored code."""

    description: str
    value: Flag


class Permission(Enum):
    """The rules about who may decide."""

    APPROVER_PERMISSIONS = Objection(
        "The step reverts a creation, a deletion or a change to a NetworkPolicy, ResourceQuota or LimitRange; scales "
        "from or to zero; suspends a Job with `evenIfUnsafe`; or is a proposed fix that is not low-risk.",
        Consent.REQUIRED,
    )
    APPROVER_WRITES = Objection(
        "The executor has no permission for the write, so the approver makes it with their own credentials. With a "
        "lent account, the Helm runner has found a veto in the release, or a write that the plan's proof or "
        "declaration does not cover.",
        Consent.REQUIRED,
    )
    PROPOSED_FIX = Objection(
        "The author of a low-risk FixProposal is not listed in `autoProposers`, or proposed it over HTTP through the "
        "MCP server.",
        Author.PROPOSER,
    )
    REDUCED_CAPACITY = Objection(
        "A FixProposal or a standing Runbook lowers replicas, HPA bounds, requests or limits.", Consent.REQUIRED
    )
    FORWARDED_ALERT = Objection(
        "The alert, or the only report of the failure, comes from a caller in another namespace.", Consent.REQUIRED
    )
    CUSTOM_FIX = Objection(
        "The plan runs a custom fix or acts without a diagnosis, and its Runbook is not listed in `autoRunbooks`.",
        Consent.REQUIRED,
    )
    PREVENTION = Objection(
        "The plan acts on a forecast, unless it only restarts a stateless Deployment for its memory or certificate "
        "under `prevention: Auto`.",
        Consent.REQUIRED,
    )
    WITHDRAWN_REQUEST = Objection(
        "An earlier request of this Incident was replaced because its evidence changed.", Consent.REQUIRED
    )


class Veto(Enum):
    """The evidence that neither a declaration nor a proof overrides."""

    MIGRATION = Objection("A migration was observed in a log of the release or of its hooks.", WayBack.UNSAFE)
    CHANGED_ADDRESS = Objection(
        "The change moved a database, bucket, queue, external service or Service with a volume claim, or selected "
        "another place on a persistent volume. An address that leads nowhere does not count.",
        WayBack.DOUBTFUL,
    )
    CHANGED_CREDENTIAL = Objection(
        "The change replaced a credential, and the old one may be revoked.", Intent.PROTECTIVE
    )
    REFUSALS = Objection(
        "The only harm is refused requests, such as 401, 403 or 429, which may be the change's purpose.",
        Intent.PROTECTIVE,
    )
    NEWER_CALLER = Objection(
        "A caller of the target, or a producer for its queue, was released since the change.", WayBack.DOUBTFUL
    )
    REPEATED_CHANGE = Objection(
        "The change was made again after a revert, stopped or suspended a workload, or set a field such as a "
        "Service's `externalName`.",
        Intent.PROTECTIVE,
    )
    AUTHORS_NOTE = Objection(
        "An annotation or a new comment forbids a revert, or says that the change is deliberate or for security.",
        Intent.PROTECTIVE,
    )


class Condition(Enum):
    """The ways in which a plan fails what every automatic write needs."""

    UNPROVEN = Objection(
        "The diagnosis has another explanation, or is confident enough only to offer the fix.", Link.SHARED
    )
    FAILURE_ONSET = Objection(
        "The workload was failing before the change, or ran healthily for minutes after it.", Link.SHARED
    )
    FAILING_DEPENDENCY = Objection(
        "New pods would probably fail like the current ones, because a dependency is unreachable or they report "
        "their own failure.",
        Link.SHARED,
    )
    ONE_OFF_JOB = Objection(
        "A Job that is neither a hook nor scheduled may share data with the workload, and is running, began after the "
        "change, or ran shortly before a change of only settings.",
        Link.SHARED,
    )
    TIMED_GROUP = Objection(
        "The plan reverts several workloads that only time joins, and not Helm, Argo CD or Flux.", Consent.REQUIRED
    )
    UNFIT_REVISION = Objection("The restored pod template was withdrawn or has failed.", WayBack.UNSAFE)
    UNPROVEN_REVISION = Objection(
        "Nothing shows that the restored revision served, or that the current one fails.", WayBack.DOUBTFUL
    )
    INEXACT_REVERT = Objection(
        "The plan reverts only a part of the change, or also discards a later release.", WayBack.DOUBTFUL
    )
    INCOMPLETE_RESTORE = Objection(
        "A changed value is redacted, the restored object refers to something missing, or a workload with volume "
        "claims is scaled.",
        WayBack.DOUBTFUL,
    )
    SHARED_CONFIG = Objection("Another workload may rely on the ConfigMap edit.", WayBack.DOUBTFUL)
    CHANGED_CONFIG = Objection(
        "New pods would load a ConfigMap that differs from the one with which their state served.", WayBack.DOUBTFUL
    )
    CHANGED_SECRET = Objection(
        "New pods would load a Secret that has changed since their state served.", WayBack.DOUBTFUL
    )
    UNKNOWN_SECRET = Objection(
        "New pods would load a Secret, and Prometheus does not have its version from when their state served.",
        WayBack.UNKNOWN,
    )
    LOCAL_DATA = Objection(
        "A replaced pod has served with a writable `emptyDir` or ephemeral volume that is neither a temporary or "
        "cache folder nor declared disposable.",
        WayBack.UNSAFE,
    )
    SIDE_EFFECTS = Objection(
        "The pods are protected or recovering data, or their replacements could differ or fail to start.",
        WayBack.DOUBTFUL,
    )
    TOO_FEW_PODS = Objection(
        "Replacing pods that serve would fall below `limits.minHealthyPercent` or a PodDisruptionBudget.",
        Disruption.SERVING,
    )


class Caution(Enum):
    """The doubts that an approver is shown. They decide nothing, except that they void some proofs."""

    POSSIBLE_MIGRATION = Objection(
        "A log mentions a migration or is incomplete, or the new image could write to a persistent volume.",
        WayBack.DOUBTFUL,
    )
    RELEASE_JOB = Objection(
        "A Job, hook or init container ran with the change, or the plan interrupts or overtakes a Job.",
        WayBack.DOUBTFUL,
    )


class LateRule(Enum):
    """The rules that need the attempt history, other Incidents or the vote, and so run after the planner."""

    EARLIER_REJECTION = Objection(
        "A user rejected an earlier plan for the same target, or the proposer's recent fixes failed.", Consent.REQUIRED
    )
    STRICTER_POLICY = Objection("The policy of another object that the plan affects allows less.", Consent.REQUIRED)
    OTHER_WORKLOAD = Objection(
        "A proposed fix or a standing Runbook changes another workload than the failing one.", Author.PROPOSER
    )
    INTERRUPTED_WAIT = Objection(
        "A fix was proposed while the Incident waited for a guard or another Incident.", Author.PROPOSER
    )
    COMMON_CAUSE = Objection("Unrelated workloads began to fail at the same time.", Link.SHARED)
    UNSHARED_LOGS = Objection("The plan rests on logs that only the diagnosis agent can read.", Consent.REQUIRED)
    VOTER_DOUBT = Objection(
        "More voters than may be faulty derive a less automatic answer, or an agent that reads logs did not approve "
        "the plan and too few others can read logs to overrule it.",
        Consent.REQUIRED,
    )


type ApprovalRule = Permission | Veto | Condition | Caution | LateRule
