"""Runbook: from a cause to the steps that mend it. Plain YAML that a team may copy and change."""

from __future__ import annotations

import enum
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.causes import Cause
from incident_commander.api.markers import Key, Rule
from incident_commander.api.meta import LongText, Model, ObjectMeta, Percent, ShortText, Text
from incident_commander.api.names import API_VERSION
from incident_commander.api.plan import ActionName, VerificationPlan
from incident_commander.api.statement import MIN_CONFIDENCE


class Precondition(enum.StrEnum):
    """Facts that must hold before a runbook is a candidate."""

    PREVIOUS_REVISION_EXISTS = "PreviousRevisionExists"
    PREVIOUS_REVISION_WAS_HEALTHY = "PreviousRevisionWasHealthy"
    EARLIER_REVISION_SERVED = "EarlierRevisionServed"
    RECENT_ROLLOUT = "RecentRollout"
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


class RunbookMatch(Model):
    """Which hypotheses it is for. Empty lists match everything."""

    causes: Annotated[list[Cause], Field(min_length=1, max_length=16)]
    """Causes that it mends."""
    kinds: Annotated[list[ShortText], Field(max_length=16)] = []
    """Kinds of the target."""
    alerts: Annotated[list[ShortText], Field(max_length=32)] = []
    """Names of alerts."""
    min_confidence: Percent = MIN_CONFIDENCE
    """Confidence of the hypothesis, 0-100."""


class RunbookStep(Model):
    """One action."""

    name: ShortText
    """Name of the step, unique in the runbook."""
    action: ActionName
    """Entry of the catalogue."""
    parameters: Annotated[dict[str, ShortText], Field(max_length=16)] = {}
    """Parameters of the action. Values may refer to the hypothesis: ${facts.container}, ${target.name}."""
    on: Annotated[Literal["Target", "Object", "Pod", "ConfigMap", "Deployment"], Field(alias="actOn")] = "Target"
    """Act on the Incident's target, on the object that the hypothesis names, on the pod that shows the symptom, on the
    ConfigMap that was changed right before, or on the Deployment whose pods a drain waits for.

    ``actOn`` outside: YAML 1.1, which kubectl and PyYAML read, takes a bare ``on`` for a boolean.
    """


class RunbookSpec(Model):
    """From a cause to the steps that mend it."""

    description: LongText = ""
    """For people: when it helps, what it risks."""
    match: RunbookMatch
    priority: Annotated[int, Field(ge=0, le=1000)] = 100
    """Higher is tried first among runbooks that match the same hypothesis."""
    preconditions: Annotated[list[Precondition], Field(max_length=8)] = []
    """Facts that must hold before it is a candidate."""
    steps: Annotated[
        list[RunbookStep],
        Field(min_length=1, max_length=4),
        Key("name"),
        Rule(
            "!self.exists(s, s.action == 'Escalate') || "
            "(self.filter(s, s.action == 'Escalate').size() == 1 && self[self.size() - 1].action == 'Escalate')",
            "Escalate hands over to people: it can stand once, as the last step",
        ),
    ]
    """What is done, in order. Escalate can only be the last one."""
    verification: VerificationPlan = VerificationPlan()
    runbook_url: Text = ""
    """Link to the runbook for people."""


class Runbook(Model):
    """From a cause to the steps that mend it. Plain YAML that a team may copy and change."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["Runbook"] = "Runbook"
    metadata: ObjectMeta = ObjectMeta()
    spec: RunbookSpec
