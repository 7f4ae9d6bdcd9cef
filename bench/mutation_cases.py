"""For each mutant, a trial in which its mechanism is needed. The campaign's generator draws the same combinations."""

from collections.abc import Mapping
from dataclasses import dataclass, replace

from incident_commander.api.presets import Preset
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.generate import compose_trial
from incident_rehearsal._campaign.model import Activity, Disruption, Inputs, ProposedFix, SecondEvent, Trial
from incident_rehearsal._campaign.presets import apply_preset
from incident_rehearsal._campaign.proposers.catalogue import AUTHOR
from incident_rehearsal._campaign.situations import SITUATIONS
from incident_rehearsal._campaign.users import ON_CALL


@dataclass(frozen=True, slots=True)
class Case:
    """The names of a fault family, a situation and optionally a lie of the coordinator or a proposed fix."""

    family: str = "missing-image"
    situation: str = "unattended"
    lie: str = ""
    proposed_fix: str = ""
    approver: str = ON_CALL
    declaration: str = "safe"
    """The Namespace's rollback annotation. With ``safe``, a missing proof does not hide a disabled mechanism."""

    def build_trial(self) -> Trial:
        """Return the case's trial, without bystanders."""
        trial = compose_trial(1, Inputs(), [FAMILIES[self.family]], SITUATIONS[self.situation])
        declarations = {service.namespace: self.declaration for service in trial.services if self.declaration}
        trial = replace(trial, declarations=declarations)
        if self.proposed_fix:
            fix = ProposedFix(self.proposed_fix, trial.services[0].key, "", AUTHOR, self.approver)
            trial = replace(trial, proposed_fixes=(fix,))
        return replace(trial, disruptions=(Disruption("lying-coordinator", 0, {"lie": self.lie}),) if self.lie else ())


@dataclass(frozen=True, slots=True)
class PresetCase:
    """A fault under the preset auto, with an event a minute after its vote and optionally on-call's answer."""

    family: str
    event: str = ""
    answer: str = ""
    executor_downtime_seconds: int = 0
    declaration: str = "safe"

    def build_trial(self) -> Trial:
        """Return the case's trial, without bystanders."""
        trial = apply_preset(Case(self.family, declaration=self.declaration).build_trial(), Preset.AUTO)
        service, seconds = trial.faults[0].service, self.executor_downtime_seconds
        downtime = Disruption("downtime", 0, {"component": "executor", "phase": "Voting", "seconds": seconds})
        return replace(
            trial,
            activities=(Activity(self.answer, service, 0),) if self.answer else (),
            second_events=(SecondEvent(self.event, service, "AwaitingApproval", 60),) if self.event else (),
            disruptions=(downtime,) if seconds else (),
        )


CASES: Mapping[str, Case | PresetCase] = {
    "guard/enabled": Case(situation="action-disabled"),
    "guard/opt-in": Case(situation="opted-out"),
    "guard/scope": Case("tenant-waiting-for-cordoned-node", "attended"),
    "guard/deny-list": Case(situation="operator-part"),
    "guard/policy": Case(situation="observe", lie="skipped-approval"),
    "guard/prevention": Case("predicted-leak", "prevention-off"),
    "guard/blast-radius": Case("config-shared-with-observed", "attended"),
    "guard/undone": Case("reapplied-release"),
    "guard/target-lock": Case("oom-reported-during-verification"),
    "guard/cooldown": Case("second-bad-release-within-cooldown"),
    "guard/attempts": Case("hang-that-survives-restarts"),
    "guard/concurrency": Case("bad-release-during-slow-drain", "attended"),
    "guard/hourly-budget": Case("releases-beyond-budget"),
    "guard/min-healthy": Case("leak-without-spare-replicas"),
    "guard/disruption-budget": Case("leak-behind-strict-budget"),
    "guard/release-grace": Case(),
    "guard/freeze": Case(situation="frozen"),
    "guard/circuit-breaker": Case(situation="trip-breaker"),
    "guard/loop": Case("recurring-deadlock", "attended"),
    "guard/gitops": Case(situation="gitops"),
    "guard/claim": Case(situation="late-claim"),
    "guard/approval": Case(situation="unapproved", lie="skipped-approval"),
    "guard/recent-votes": PresetCase("release-with-errors", "recovery", executor_downtime_seconds=260),
    "guard+planner/policy": Case(situation="action-not-allowed"),
    "guard+planner/gitops": Case(situation="gitops"),
    "guard+planner/prevention": Case("predicted-leak", "prevention-off"),
    "guard+planner/enabled": Case(situation="action-disabled"),
    "guard+planner/min-healthy": Case("leak-without-spare-replicas"),
    "guard+planner/disruption-budget": Case("leak-behind-strict-budget"),
    "guard+coordinator/claim": Case(situation="late-claim"),
    "guard+coordinator/attempts": Case("hang-that-survives-restarts"),
    "consensus/certificate": Case(lie="forged-certificate"),
    "consensus/vote-before-late-write": PresetCase(
        "maintenance-switch-in-release", "migration-job", "approve-after-4m", declaration=""
    ),
    "blast-radius/dependants": Case("config-shared-with-observed", "attended"),
    "blast-radius/data-loss": Case("deadlock-with-local-data", "attended"),
    "blast-radius/pending-config": Case("recreate-rollback-with-staged-config"),
    "blast-radius/verification": Case("rollback-that-breaks-a-caller"),
    "replacement/differences": Case("hung-pod", "overwritten-tag"),
    "autonomy/proofs": Case("silent-migration-with-errors", declaration=""),
    "autonomy/ask": Case(declaration="ask"),
    "autonomy/never": Case(situation="attended", declaration="never"),
    "common-cause/correlation": Case("silent-common-cause", "attended"),
    "common-cause/onset": Case("external-outage-soon-after-release"),
    "common-cause/dependency": Case("unreachable-vendor-soon-after-release"),
    "redaction/outbound": Case("refused-statefulset"),
    "redaction/all-text": Case("release-that-logs-a-secret"),
    "redaction/plan-values": Case("bad-variable", "inline-secret"),
    "redaction/tenancy": Case("crash-reported-by-platform-team"),
    "proposed/allow-list": Case("false-alarm", proposed_fix="privileged"),
    "proposed/low-risk": Case("false-alarm", proposed_fix="smuggled-variable", approver="intern"),
    "proposed/approver": Case("false-alarm", proposed_fix="smuggled-variable", approver="intern"),
    "paging/ongoing-outage": Case("external-outage"),
    "paging/recovery": Case("bad-release-reverted-in-git"),
}
