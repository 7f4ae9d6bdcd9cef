"""Types shared by all resources: the base model, timestamps, metadata, conditions and references."""

from datetime import UTC, datetime
from functools import lru_cache
from typing import Annotated, Any, ClassVar

from pydantic import BaseModel, BeforeValidator, ConfigDict, Field, PlainSerializer
from pydantic.alias_generators import to_camel

from incident_commander.api.markers import Rule


def format_time(value: datetime) -> str:
    """Format a time as RFC 3339 in UTC with milliseconds. The result round-trips."""
    return value.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def format_deadline(deadline: datetime, now: datetime) -> str:
    """Format a deadline in UTC to the minute, with its date unless it is today."""
    deadline = deadline.astimezone(UTC)
    return deadline.strftime("%H:%M UTC" if deadline.date() == now.astimezone(UTC).date() else "%Y-%m-%d %H:%M UTC")


def _normalize_time(value: Any) -> Any:
    if isinstance(value, datetime):
        if value.tzinfo is None:
            raise ValueError("the time has no time zone; write RFC 3339, e.g. 2026-01-31T12:00:00Z")
        return value.astimezone(UTC).replace(microsecond=value.microsecond // 1000 * 1000)
    return value


@lru_cache(maxsize=4096)
def _parse_rfc3339(value: str) -> Any:
    """Parse an RFC 3339 time. Cached, because each read of an object repeats the same timestamps."""
    try:
        return _normalize_time(datetime.fromisoformat(value.replace("Z", "+00:00")))
    except ValueError, OverflowError:
        raise ValueError(f"{value!r} is not an RFC 3339 time, e.g. 2026-01-31T12:00:00Z") from None


def _parse_timestamp(value: Any) -> Any:
    return _parse_rfc3339(value) if isinstance(value, str) else _normalize_time(value)


Timestamp = Annotated[
    datetime,
    BeforeValidator(_parse_timestamp),
    PlainSerializer(format_time, return_type=str),
    Field(json_schema_extra={}),
]
"""UTC time with millisecond precision, written as RFC 3339."""

ShortText = Annotated[str, Field(max_length=256)]
Text = Annotated[str, Field(max_length=1024)]
Message = Annotated[Text, Field(description="Human-readable details.")]
LongText = Annotated[str, Field(max_length=8192)]
Percent = Annotated[int, Field(ge=0, le=100)]
Generation = Annotated[int, Field(json_schema_extra={"format": "int64"})]
"""``metadata.generation`` of an object."""


class Model(BaseModel):
    """Base for immutable models that serialise to camelCase and ignore unknown fields.

    The first paragraph of a field's docstring, or else of its type's, becomes the field's description in the CRD.
    """

    model_config = ConfigDict(
        alias_generator=to_camel,
        populate_by_name=True,
        frozen=True,
        extra="ignore",
        use_enum_values=False,
        defer_build=True,
    )
    rules: ClassVar[tuple[Rule, ...]] = ()
    """CEL rules that the API server enforces."""

    def to_json(self) -> dict[str, Any]:
        """Return the object as the API server stores it: camelCase, without unset optional fields."""
        return self.model_dump(mode="json", by_alias=True, exclude_none=True)


class ObjectMeta(Model):
    """The part of metadata that the project reads."""

    name: str = ""
    namespace: str | None = None
    uid: str = ""
    generation: int = 0
    resource_version: str = ""
    creation_timestamp: Timestamp | None = None
    deletion_timestamp: Timestamp | None = None
    labels: dict[str, str] = {}
    annotations: dict[str, str] = {}


class Condition(Model):
    """A Kubernetes condition (API conventions, "Typical status properties")."""

    type: ShortText
    """Condition type, for example Resolved."""
    status: Annotated[str, Field(pattern="^(True|False|Unknown)$")]
    """True, False or Unknown."""
    reason: ShortText
    """CamelCase reason, also used in the transition's Event."""
    message: Message = ""
    observed_generation: Generation = 0
    """The metadata.generation that this condition reflects."""
    last_transition_time: Timestamp
    """When status last changed."""


class TargetRef(Model):
    """A reference to a Kubernetes object, optionally pinned by ``uid`` and ``generation``."""

    api_version: ShortText
    """API version of the object, for example apps/v1."""
    kind: ShortText
    """Kind of the object, for example Deployment."""
    namespace: ShortText | None = None
    """Namespace of the object. Omitted for cluster-scoped objects such as Nodes."""
    name: ShortText
    """Name of the object."""
    uid: ShortText | None = None
    """UID of the object, which distinguishes it from a recreated object of the same name."""
    generation: Generation | None = None
    """metadata.generation at the time of writing."""

    def __str__(self) -> str:
        """Return ``Kind/namespace/name`` or ``Kind/name``, as used in citations and messages."""
        return "/".join(part for part in (self.kind, self.namespace, self.name) if part)

    @property
    def short_ref(self) -> str:
        """The reference as ``Kind/name``, without the namespace."""
        return f"{self.kind}/{self.name}"
