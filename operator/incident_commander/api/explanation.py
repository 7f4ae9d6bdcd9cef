"""Language model output about an Incident's evidence."""

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.causes import Cause
from incident_commander.api.markers import Key
from incident_commander.api.meta import LongText, Model, ShortText, TargetRef, Text, Timestamp
from incident_commander.api.statement import Citation

_Count = Annotated[int, Field(ge=0)]

MAX_SUGGESTION_CONFIDENCE = 40
"""Maximum confidence of a model's suggestion, in percent. Below every threshold in ``planning.stakes``."""
MAX_CHOICES = 40
MAX_KNOWLEDGE_SENTENCES = 2
MAX_COMPARED = 10
"""Maximum number of past records compared with an Incident. Comparing more found one extra match in 367 cases."""
MAX_UNANSWERED = 20
"""Maximum number of failed-request records."""


class Claim(Model):
    """One sentence, and the evidence that it cites."""

    text: Text
    """The sentence as the model wrote it."""
    evidence: Annotated[list[Citation], Field(max_length=4)]
    """The cited evidence. Citations are checked to exist, but not to support the claim."""


class Suggestion(Claim):
    """A cause that a model suggests when the rules find none. It is never planned for or voted on."""

    cause: Cause
    """One of the built-in causes."""
    confidence: Annotated[int, Field(ge=0, le=MAX_SUGGESTION_CONFIDENCE)]
    """Confidence in percent, capped at 40, which is too low to trigger any action."""
    model: ShortText
    """The model that made the suggestion."""


class Part(enum.StrEnum):
    """A section of a post-incident summary."""

    SUMMARY = "Summary"
    CAUSE = "Cause"
    RESPONSE = "Response"
    PREVENTION = "Prevention"


class Passage(Claim):
    """A sentence of the draft post-incident summary."""

    part: Part
    """The section that the sentence belongs to."""


class Guess(Model):
    """A suggested target for an Incident that has none. It does not change spec.targetRef."""

    target: TargetRef
    """The workload that a model picked."""
    finding: Text
    """The problem that the rules found in that workload. A guess without a finding is dropped."""


class Translation(Model):
    """The Incident's status message in another language. Names, commands and numbers are unchanged."""

    language: ShortText
    """Language tag, for example de."""
    sentences: Annotated[list[Text], Field(max_length=4)]
    """The translated sentences."""


class Likeness(Model):
    """Semantic similarity between a past record and this Incident."""

    uid: ShortText
    """UID of the past record."""
    percent: Annotated[int, Field(ge=0, le=100)]
    """Similarity in percent; 100 is identical in meaning."""


class Answer(Model):
    """A recorded language model response."""

    prompt: ShortText
    """Name and version of the prompt."""
    model: ShortText
    """The provider's name for the model."""
    name: ShortText = ""
    """The model's name in the configuration. Empty in older records."""
    input_tokens: _Count
    """Number of input tokens."""
    output_tokens: _Count
    """Number of output tokens."""
    cost: ShortText
    """Cost in US dollars."""
    milliseconds: _Count
    """Response latency in milliseconds."""
    at: Timestamp
    """Time of the response."""
    evidence: ShortText
    """SHA-256 of the evidence sent to the model."""
    context: Annotated[list[ShortText], Field(max_length=MAX_CHOICES + 1)] = []
    """Additional prompt inputs: the team's language and the candidate workloads."""
    said: LongText
    """The response with secrets redacted, complete enough to replay."""
    sources: Annotated[list[ShortText], Field(max_length=5)] = []
    """Source documents cited by the provider."""
    used: _Count = 0
    """Number of items in the response that were used."""
    dropped: Annotated[list[Text], Field(max_length=8)] = []
    """Discarded items, each prefixed with the reason."""


class Unanswered(Model):
    """Requests with one prompt to one model that produced no usable response."""

    prompt: ShortText
    """Name and version of the prompt."""
    model: ShortText
    """The model's name in the configuration, or none if the guardrail blocked the evidence."""
    result: ShortText
    """Failed, Misshapen, Blocked or NotPaid, as in the metrics."""
    why: Text
    """Error of the last request."""
    times: _Count = 1
    """Number of requests."""
    cost: ShortText
    """Total cost of the requests in US dollars."""
    at: Timestamp
    """Time the last request finished."""


class Explanation(Model):
    """Language model output. It never affects decisions or actions."""

    claims: Annotated[list[Claim], Field(max_length=2)] = []
    """Up to two sentences that explain the evidence.

    Only sentences that cite evidence are kept.
    """
    dropped: _Count = 0
    """Number of discarded sentences; see ``answers`` for the reasons."""
    hypotheses: Annotated[list[Suggestion], Field(max_length=3)] = []
    """Causes that a model suggests when the rules find none."""
    guidance: Annotated[list[Text], Field(max_length=MAX_KNOWLEDGE_SENTENCES)] | None = None
    """Advice from the team's documents. Its sources are in ``answers``."""
    recall: Annotated[list[Text], Field(max_length=MAX_KNOWLEDGE_SENTENCES)] | None = None
    """Earlier incidents of the namespace, from an agent's memory."""
    guess: Guess | None = None
    summary: Annotated[list[Passage], Field(max_length=8)] = []
    """Draft post-incident summary."""
    translation: Translation | None = None
    likenesses: Annotated[list[Likeness], Field(max_length=MAX_COMPARED), Key("uid")] = []
    """Similarity scores that rank the past records found by keyword search."""
    answers: Annotated[list[Answer], Field(max_length=8), Key("prompt")] = []
    """All recorded responses."""
    unanswered: Annotated[list[Unanswered], Field(max_length=MAX_UNANSWERED)] = []
    """All requests that produced no usable response."""
    model: ShortText
    """The first model that responded or, if none did, the first one called."""
    prompt: ShortText
    """Name and version of the prompt sent to that model."""
    input_tokens: _Count
    """Number of input tokens."""
    output_tokens: _Count
    """Number of output tokens."""
    cost: ShortText
    """Cost of all requests in US dollars, including failed ones."""
    milliseconds: _Count
    """Latency of the first response in milliseconds."""
    at: Timestamp
    """Time of the first response."""
