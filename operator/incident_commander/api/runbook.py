"""The Runbook resource, which maps causes to remediation steps."""

import enum
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.causes import Cause
from incident_commander.api.fix_proposal import MAX_PATCH_LENGTH
from incident_commander.api.kinds import find_kind
from incident_commander.api.markers import Key, Rule
from incident_commander.api.meta import Condition, LongText, Model, ObjectMeta, Percent, ShortText, Text
from incident_commander.api.names import API_VERSION
from incident_commander.api.plan import ActionName, PromQLCheck, VerificationPlan
from incident_commander.api.statement import MIN_CONFIDENCE


class Precondition(enum.StrEnum):
    """Facts that must hold before a runbook is a candidate."""

    PREVIOUS_REVISION_EXISTS = "PreviousRevisionExists"
    PREVIOUS_REVISION_WAS_HEALTHY = "PreviousRevisionWasHealthy"
    EARLIER_REVISION_SERVED = "EarlierRevisionServed"
    RECENT_ROLLOUT = "RecentRollout"
    LATEST_REVISION_NEVER_READY = "LatestRevisionNeverReady"
    """No pod of the latest revision has been ready, and none runs a new image on a persistent volume."""
    OTHER_REPLICAS_HEALTHY = "OtherReplicasHealthy"
    OWNED_BY_CONTROLLER = "OwnedByController"
    OWN_POOL_EMPTY = "OwnPoolEmpty"
    CONFIG_READ_AT_START = "ConfigReadAtStart"
    CONFIG_CHANGED_SINCE_START = "ConfigChangedSinceStart"
    CONFIG_IN_SAME_RELEASE = "ConfigInSameRelease"
    FILES_GO_WITH_POD = "FilesGoWithPod"
    ONLY_SCRATCH_FILES = "OnlyScratchFiles"
    POD_OF_OLD_REVISION = "PodOfOldRevision"
    MISSED_BY_CALLERS = "MissedByCallers"
    LIMIT_OF_PROCESS = "LimitOfProcess"
    RERUN_ALLOWED = "RerunAllowed"


@Rule(
    "(has(self.promql) && size(self.promql) > 0) ? (has(self.alerts) && size(self.alerts) > 0) : "
    "(has(self.causes) && size(self.causes) > 0)",
    "list at least one cause, or set both alerts and promql",
)
class RunbookMatch(Model):
    """Selects the causes or the symptom that the Runbook applies to. Empty lists match all."""

    causes: Annotated[list[Cause], Field(max_length=16)] = []
    """Causes that the Runbook addresses. Omit them to act on alerts and promql alone."""
    kinds: Annotated[list[ShortText], Field(max_length=16)] = []
    """Kinds of the target."""
    alerts: Annotated[list[ShortText], Field(max_length=32)] = []
    """Names of alerts."""
    promql: Annotated[list[PromQLCheck], Field(max_length=4), Key("name")] = []
    """Preconditions that measure the symptom in the Incident's namespace. All must hold before the fix, and none after
    it. A label matcher may refer to ${alert.labels.NAME}.
    """
    min_confidence: Percent = MIN_CONFIDENCE
    """Minimum confidence of the hypothesis, in percent. Applies only with causes."""
    targets: Annotated[list[Text], Field(max_length=16)] | None = None
    """Targets of the Incident, as Kind/namespace/name."""


class StepResource(Model):
    """The object that SetField or a standing Runbook changes, in the Incident's namespace. It replaces actOn."""

    api_version: ShortText
    """API version of the resource, for example postgresql.cnpg.io/v1."""
    kind: ShortText
    """Kind of the resource, for example Cluster."""
    name: ShortText
    """Name of the resource. It may contain the same references as a parameter."""


class RunbookStep(Model):
    """One action."""

    name: ShortText
    """Name of the step, unique in the runbook."""
    action: ActionName
    """Name of the action."""
    parameters: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """Parameters of the action. Values may refer to ${facts.container}, ${target.name} or ${alert.labels.NAME}."""
    on: Annotated[Literal["Target", "Object", "Pod", "ConfigMap", "Deployment", "Change"], Field(alias="actOn")] = (
        "Target"
    )
    """The object to act on: the Incident's Target, the Object in the hypothesis, the affected Pod, the recently changed
    ConfigMap, or the Deployment that blocks a drain. Change repeats the step for each object of a HarmfulChange that
    the action reverts, which may be none.

    Serialised as ``actOn``, because YAML 1.1 (kubectl, PyYAML) parses a bare ``on`` as a boolean.
    """
    resource: StepResource | None = None
    patch: Annotated[str, Field(max_length=MAX_PATCH_LENGTH)] | None = None
    """The literal YAML or JSON patch of a PatchObject step. The parameter type is strategic, merge, json or text."""

    def add_patch(self, parameters: dict[str, str]) -> dict[str, str]:
        """Return the action's parameters with the patch, which is never expanded."""
        return {**parameters, "patch": self.patch} if self.patch else parameters

    @property
    def names_built_in_object(self) -> bool:
        """Whether a built-in action has a namespaced object of a known kind as its resource."""
        kind = find_kind(self.resource.api_version, self.resource.kind) if self.resource else None
        return kind is not None and kind.namespaced and self.action not in (ActionName.SET_FIELD, ActionName.RUN_JOB)

    @property
    def runs_template(self) -> bool:
        """Whether the step runs a team's Job template."""
        return self.action is ActionName.RUN_JOB and "template" in self.parameters


class RunbookSpec(Model):
    """Matching rules, remediation steps and verification settings."""

    description: LongText = ""
    """Human-readable description of when the Runbook helps and what it risks."""
    match: RunbookMatch
    default_target: (
        Annotated[
            str, Field(max_length=265, pattern=r"^(Deployment|StatefulSet|DaemonSet|Service)/[a-z0-9][a-z0-9.-]*$")
        ]
        | None
    ) = None
    """Kind/name of the target in the Incident's namespace if the alert identifies none, as with a standalone exporter.
    Only for a Runbook without causes.
    """
    priority: Annotated[int, Field(ge=0, le=1000)] = 100
    """Higher is tried first among runbooks that match the same hypothesis."""
    preconditions: Annotated[list[Precondition], Field(max_length=8)] = []
    """Conditions that must be met for the Runbook to be considered."""
    steps: Annotated[
        list[RunbookStep],
        Field(min_length=1, max_length=4),
        Key("name"),
        Rule(
            "!self.exists(s, s.action == 'Escalate') || "
            "(self.filter(s, s.action == 'Escalate').size() == 1 && self[self.size() - 1].action == 'Escalate')",
            "Escalate may appear only once, as the last step",
        ),
    ]
    """Steps to execute, in order. Escalate may only be the last step."""
    verification: VerificationPlan = VerificationPlan()
    runbook_url: Text = ""
    """Link to the team's written runbook."""


class RunbookStatus(Model):
    """The result of validating the Runbook."""

    conditions: Annotated[list[Condition], Field(max_length=4), Key("type")] = []
    """Accepted: whether the Runbook can be used, and otherwise why not."""


class Runbook(Model):
    """Maps diagnosed causes to remediation steps. Teams can copy and adapt the built-in Runbooks."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["Runbook"] = "Runbook"
    metadata: ObjectMeta = ObjectMeta()
    spec: RunbookSpec
    status: RunbookStatus | None = None
