"""The record of a language model's investigation. No plan or vote depends on it."""

import enum
from decimal import Decimal
from typing import Annotated, Any

from pydantic import Field

from incident_commander.api.meta import Model, ShortText, Text, Timestamp

MAX_STEPS = 15
MAX_FIX_STEPS = 6
"""Further tool calls, for an investigation that may propose a fix."""
MAX_CLAIMS = 6
MAX_CITED_ROWS = 3
MAX_TRANSCRIPT_LENGTH = 32768
DEFAULT_QUESTION = "What is the root cause of the current failure?"
QuestionText = Annotated[str, Field(min_length=1, max_length=1000, pattern=r"\S")]


class ToolStatus(enum.StrEnum):
    """How a tool call ended. Only Empty means that there is no such data."""

    OK = "Ok"
    EMPTY = "Empty"
    TRUNCATED = "Truncated"
    FORBIDDEN = "Forbidden"
    FAILED = "Failed"


class ToolStep(Model):
    """One tool call."""

    id: ShortText
    """ID of the result, which claims cite."""
    tool: ShortText
    """Name of the tool."""
    arguments: ShortText
    """The arguments, with links and commands disabled."""
    status: ToolStatus
    rows: int
    """Number of rows returned."""
    bytes: int | None = None
    """Size of the result that was sent to the model."""
    refusal: ShortText | None = None
    """Why the preview of a fix was refused."""


class RowState(enum.StrEnum):
    """The state of a result row. Neutral rows cannot support a cause."""

    ABNORMAL = "Abnormal"
    CHANGED = "Changed"
    NEUTRAL = "Neutral"


class TextType(enum.StrEnum):
    """Marks `text` as a model's interpretation, which can be false."""

    MODEL_INTERPRETATION = "ModelInterpretation"


class CitedRow(Model):
    """A row of a tool's result, rendered by code."""

    id: ShortText
    """ID of the row."""
    source: ShortText
    """The object, container or series."""
    text: Text
    """The content, with links and commands disabled."""
    time: ShortText
    """The time or period; empty if the row has none."""
    count: int | None = None
    """Number of log records or Events in the row."""
    state: RowState
    finding: ShortText
    """The reason for the state, and the row's age when the evidence was collected."""
    health: ShortText
    """The status of the row's workload at that time, if known."""


class CheckedClaim(Model):
    """A model's sentence with the rows that it cites."""

    text: Text
    """The model's interpretation. It is not checked against the rows."""
    text_type: TextType | None = None
    result: ShortText
    """ID of the first cited row's result."""
    source: ShortText
    """The first cited row's object, container or series."""
    quote: Text
    """Text of the first cited row, with links disabled."""
    evidence: Annotated[list[CitedRow], Field(max_length=MAX_CITED_ROWS)] | None = None
    """The cited rows."""


class ProposedCause(Model):
    """The model's interpretation of the cause."""

    object: Text
    """An object that is connected to the symptom and cited as abnormal or changed, unless there is a caution."""
    text: Text
    """The model's interpretation. It is not checked against the rows."""
    text_type: TextType | None = None
    symptom: Text
    """The present symptom that it explains."""
    caution: ShortText | None = None
    """What the checks could not confirm about it."""


class FixAdvice(Model):
    """A fix that the model could not propose, such as one that needs a command inside a container."""

    text: Text
    """The model's unchecked advice, with links and commands disabled."""
    runbook: ShortText | None = None
    """An existing Runbook that the model suggests. Naming it does not run it."""


class Investigation(Model):
    """A language model's interpretation of cited evidence. No plan or vote depends on it."""

    question: Text
    """The question."""
    at: Timestamp
    """Time of the evidence."""
    engine: Text
    """The rule engine's verdict, for comparison."""
    model: ShortText
    """The last model that responded."""
    cause: ProposedCause | None = None
    disagreement: Text | None = None
    """Set if the model names an object as the cause that the engine does not."""
    claims: Annotated[list[CheckedClaim], Field(max_length=MAX_CLAIMS)]
    """The claims that cite existing rows."""
    dropped: Annotated[list[ShortText], Field(max_length=MAX_CLAIMS + 2)]
    """Why the other claims were dropped."""
    steps: Annotated[list[ToolStep], Field(max_length=MAX_STEPS + MAX_FIX_STEPS + 1)]
    """The tool calls in order."""
    partial: Text
    """Why the investigation stopped early; empty if it did not."""
    cost: Annotated[ShortText, Field(pattern=r"^[0-9]+([.][0-9]+)?$")]
    """Cost in US dollars, including failed requests."""
    tokens: int
    """Number of input and output tokens."""
    transcript: Annotated[str, Field(max_length=MAX_TRANSCRIPT_LENGTH)] | None = None
    """Stored JSON for `investigate --replay`. It has only the cited rows, which are untrusted."""
    fix_proposal: ShortText | None = None
    """Name of the FixProposal that the model submitted."""
    advice: FixAdvice | None = None
    plan_digest: ShortText | None = None
    """Digest of the plan that awaited approval, if this is a second opinion on it."""
    held_fix: Text | None = None
    """The changes that a second opinion would make instead. They were previewed, but not submitted."""
    no_fix_reason: ShortText | None = None
    """Why the model had no tools to propose a fix, although the investigator may propose fixes."""
    failure_digest: ShortText | None = None
    """Identifies the investigated failure, so that further alerts about it start no other investigation."""


class Transcript(Model):
    """An investigation with all that is needed to check it again. Only ``investigation`` is safe to display."""

    investigation: Investigation
    results: dict[str, list[dict[str, Any]]]
    """The redacted rows of each result."""
    explains: dict[str, list[str]]
    """The symptoms to which each existing object is connected."""
    answer: dict[str, Any] | None = None
    """The model's redacted, unchecked answer."""
    draft_rule: str = ""
    """A DiagnosisRule for the cause, as YAML, if an abnormal log line or Event supports it."""
    recording: str = ""
    """How the transcript was produced, if it is played back instead of investigated."""
    engine_objects: list[str] | None = None
    """The object of the engine's cause, and the one that it advises changing."""
    suspects: list[str] | None = None
    """The objects that the rules suspect, which are always accepted as the cause."""
    has_recovered: bool | None = None
    """True if no model was called, because the evidence shows that the failure has ended."""


class AskRequest(Model):
    """A question for the investigator. Without a ``user``, it reads with its own permissions."""

    namespace: ShortText
    name: ShortText
    question: QuestionText
    user: str | None = None
    groups: list[str] = []
    uid: str | None = None
    extra: dict[str, list[str]] | None = None
    dollars: Decimal
    tokens: int
    may_propose: bool | None = None
    is_second_opinion: bool | None = None
    """Whether a plan awaits approval, so that a fix is only described."""


class Progress(Model):
    """One line of a streamed investigation. The last line has a transcript or an error."""

    step: ToolStep | None = None
    transcript: Transcript | None = None
    error: str | None = None
