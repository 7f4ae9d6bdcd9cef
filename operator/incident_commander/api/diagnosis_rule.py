"""The DiagnosisRule resource: a team's advice about a message, or its declaration that the message is noise."""

import enum
from typing import Annotated, Literal

from pydantic import Field

from incident_commander.api.markers import Key
from incident_commander.api.meta import Condition, Generation, Model, ObjectMeta, ShortText, Text
from incident_commander.api.names import API_VERSION
from incident_commander.api.policy import LabelSelector


class RuleSource(enum.StrEnum):
    """Text to search: a log line, an Event as "REASON: MESSAGE", or a condition as "TYPE=STATUS REASON: MESSAGE"."""

    LOG = "Log"
    EVENT = "Event"
    CONDITION = "Condition"


class RuleExamples(Model):
    """Test cases. A rule that fails one is not applied."""

    match: Annotated[list[Text], Field(max_length=8)] = []
    """Texts that the pattern must match."""
    no_match: Annotated[list[Text], Field(max_length=8)] = []
    """Texts that the pattern must not match."""


class DiagnosisRuleSpec(Model):
    """A pattern and what it means."""

    source: RuleSource = RuleSource.LOG
    pattern: Annotated[str, Field(min_length=1, max_length=512)]
    """An RE2 expression, searched anywhere in the text. Start it with (?i) to ignore case."""
    selector: LabelSelector = LabelSelector()
    """Labels of the pod that logs, the Event's object, or the object with the condition. Empty matches all."""
    meaning: ShortText = ""
    """The message's meaning. Required unless ignore is set."""
    remedy: ShortText = ""
    """Advice for on-call. It is displayed, never executed."""
    link: ShortText = ""
    """An http or https URL of further instructions, displayed as plain text."""
    ignore: bool = False
    """Marks the message as known noise. The diagnose command leaves it out; Incidents only label it."""
    examples: RuleExamples = RuleExamples()


class DiagnosisRuleStatus(Model):
    """The result of validating the rule."""

    observed_generation: Generation = 0
    """The metadata.generation that was validated."""
    conditions: Annotated[list[Condition], Field(max_length=4), Key("type")] = []
    """Accepted: whether the rule is valid and applied."""


class DiagnosisRule(Model):
    """Adds advice to diagnoses in its namespace. It never affects plans, votes, verification or paging."""

    api_version: Literal["incidentcommander.io/v1alpha1"] = API_VERSION
    kind: Literal["DiagnosisRule"] = "DiagnosisRule"
    metadata: ObjectMeta = ObjectMeta()
    spec: DiagnosisRuleSpec
    status: DiagnosisRuleStatus = DiagnosisRuleStatus()
