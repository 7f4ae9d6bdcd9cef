"""The scanner's configuration file."""

from pathlib import Path
from typing import Annotated, Self

from pydantic import ConfigDict, Field, ValidationError, field_validator, model_validator

from incident_commander._adapters.text_files import read_text_file
from incident_commander._facts.forecasting.catalogue import Resource, load_catalogue
from incident_commander._facts.kube.manifests.loader import TYPED_FILE, DocumentError, load_document
from incident_commander.api.meta import Model
from incident_commander.api.quantity import parse_quantity
from incident_commander.errors import ConfigurationError

_Expression = Annotated[str, Field(min_length=1, max_length=640)]
_LabelName = Annotated[str, Field(pattern=r"^[a-zA-Z_][a-zA-Z0-9_]{0,39}$")]


class CustomSeries(Model):
    """A user-defined resource. ``labels`` identify one series of it."""

    model_config = ConfigDict(extra="forbid")

    name: Annotated[str, Field(pattern=r"^[a-z][a-z0-9-]{0,29}$")]
    usage: _Expression
    limit: Annotated[Annotated[float, Field(gt=0)] | _Expression, Field(union_mode="left_to_right")]
    labels: Annotated[list[_LabelName], Field(min_length=1, max_length=8)]

    @field_validator("limit", mode="before")
    @classmethod
    def _parse_limit(cls, limit: object) -> object:
        """Convert a Kubernetes quantity such as ``10Gi`` to a number. Other text is kept as PromQL."""
        try:
            return float(parse_quantity(limit)) if isinstance(limit, str) else limit
        except ValueError:
            return limit


class ScannerConfig(Model):
    """The series to scan. Empty ``namespaces`` (shell globs) select everything, including nodes."""

    model_config = ConfigDict(extra="forbid")

    namespaces: list[str] = []
    exclude: list[str] = []
    series: list[CustomSeries] = []
    horizon_seconds: Annotated[int, Field(ge=60, le=7776000)] = 14400
    queries_per_minute: int = 60

    def list_resources(self) -> list[Resource]:
        """Return the enabled built-in resources and the user-defined ones, which replace those of the same name."""
        custom = (Resource(entry.name, entry.usage, entry.limit, labels=tuple(entry.labels)) for entry in self.series)
        skipped = {*self.exclude, *(entry.name for entry in self.series)}
        return [*(resource for resource in load_catalogue() if resource.name not in skipped), *custom]

    @model_validator(mode="after")
    def _check_resources(self) -> Self:
        """Reject unknown exclusions, duplicate names, and a query budget too small to sample and forecast.

        Sampling takes up to two queries per resource, and forecasting one batch takes two more. Optional resources
        take turns with the forecasts, so they need no budget of their own.
        """
        builtin = [resource.name for resource in load_catalogue()]
        if unknown := sorted({*self.exclude} - {*builtin}):
            raise ValueError(f"exclude names {', '.join(unknown)}; resources are {', '.join(builtin)}")
        names = [*(each.name for each in load_catalogue() if not each.optional), *(each.name for each in self.series)]
        if duplicate := next((name for name in names if names.count(name) > 1), None):
            raise ValueError(f"series name {duplicate} is already in use; choose another")
        if self.queries_per_minute < (needed := 2 * sum(not each.optional for each in self.list_resources()) + 2):
            raise ValueError(f"queriesPerMinute must be at least {needed} for these resources")
        return self


def load_config(path: Path | None) -> ScannerConfig:
    """Read the file, or return the defaults if there is none. Raises ``ConfigurationError``."""
    try:
        return ScannerConfig.model_validate((load_document(read_text_file(path), TYPED_FILE) if path else None) or {})
    except ValidationError as error:
        first = error.errors()[0]
        raise ConfigurationError(f"{path}: {'.'.join(map(str, first['loc'])) or 'scanner'}: {first['msg']}") from error
    except (OSError, DocumentError) as error:
        raise ConfigurationError(f"cannot read the scanner configuration {path}: {error}") from error
