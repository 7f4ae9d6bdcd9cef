"""Deprecated models of Alertmanager's webhook payload."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Annotated

from pydantic import AfterValidator, BaseModel, BeforeValidator, ConfigDict, Field, TypeAdapter

from incident_commander.api.incident import AlertStatus

_UNSET_BEFORE = 1970
_VERSIONS = ("4", "1")
_GROUP_KEY_LIMIT = 65536


class _Payload(BaseModel):
    model_config = ConfigDict(extra="ignore", frozen=True)


_Labels = Annotated[dict[str, str], Field(default_factory=dict)]


def _describe_type(value: object) -> str:
    return "null" if value is None else type(value).__name__


def _parse_timestamp(value: object) -> datetime:
    if not isinstance(value, str):
        raise ValueError(f"expected an RFC 3339 timestamp, got {_describe_type(value)}")
    try:
        moment = datetime.fromisoformat(value)
    except ValueError:
        raise ValueError(f"{value[:64]!r} is not an RFC 3339 time, e.g. 2026-01-31T12:00:00Z") from None
    if moment.tzinfo is None:
        raise ValueError(f"{value[:64]!r} has no zone; write RFC 3339, e.g. 2026-01-31T12:00:00Z")
    try:
        moment = moment.astimezone(UTC)
    except OverflowError:
        raise ValueError(f"{value[:64]!r} is outside of the years 1 to 9999") from None
    return moment.replace(microsecond=moment.microsecond // 1000 * 1000)


_Timestamp = Annotated[datetime, BeforeValidator(_parse_timestamp)]


def _validate_start(moment: datetime) -> datetime:
    if moment.year < _UNSET_BEFORE:
        raise ValueError(f"{moment.isoformat()} is before {_UNSET_BEFORE}: was it never set?")
    return moment


class WebhookAlert(_Payload):
    """One alert of a webhook payload."""

    status: AlertStatus
    labels: _Labels
    annotations: _Labels
    starts_at: Annotated[_Timestamp, AfterValidator(_validate_start), Field(alias="startsAt")]
    ends_at: Annotated[_Timestamp | None, Field(alias="endsAt")] = None
    generator_url: Annotated[str | None, Field(alias="generatorURL")] = None
    fingerprint: str | None = None


def _validate_version(version: str) -> str:
    if version not in _VERSIONS:
        raise ValueError(
            f"{version[:64]!r} is not a supported webhook version; use '4' (Alertmanager) or '1' (Grafana)"
        )
    return version


class Webhook(_Payload):
    """A webhook payload."""

    version: Annotated[str, AfterValidator(_validate_version)] = "4"
    group_key: Annotated[str, Field(alias="groupKey", max_length=_GROUP_KEY_LIMIT)] = ""
    group_labels: Annotated[dict[str, str] | None, Field(alias="groupLabels")] = None
    truncated: Annotated[int | None, Field(alias="truncatedAlerts", ge=0, le=1_000_000, strict=True)] = None
    alerts: list[WebhookAlert]


_WEBHOOK = TypeAdapter(Webhook)


def webhook_schema() -> dict[str, object]:
    """Return the JSON Schema of the payload."""
    return _WEBHOOK.json_schema(by_alias=True, ref_template="#/components/schemas/{model}", mode="validation")
