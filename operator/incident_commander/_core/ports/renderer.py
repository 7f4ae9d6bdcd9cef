"""The port for rendering Helm charts and kustomizations. Paths are relative to the root of the checkout."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal, Protocol

from incident_commander.errors import Refusal

Files = Mapping[str, bytes]
"""The regular files of a checkout, by path."""


@dataclass(frozen=True, slots=True)
class RemoteChart:
    """A chart in an ``http(s)://`` or ``oci://`` repository. ``version`` may be a range."""

    repository: str
    name: str
    version: str = ""
    value_files: tuple[str, ...] = ()
    """Value files inside the chart. They apply before those of the checkout."""


@dataclass(frozen=True, slots=True)
class Parameter:
    """One ``--set`` or ``--set-string`` argument. Commas in the value are literal, except in a ``{a,b}`` list."""

    name: str
    value: str = field(repr=False)
    force_string: bool = False


@dataclass(frozen=True, slots=True)
class HelmRequest:
    """``helm template``. Precedence rises from ``value_files`` through ``values`` (YAML texts) to ``parameters``."""

    chart: str | RemoteChart
    release_name: str
    namespace: str
    value_files: tuple[str, ...] = ()
    values: tuple[str, ...] = field(default=(), repr=False)
    parameters: tuple[Parameter, ...] = ()
    kube_version: str = ""
    api_versions: tuple[str, ...] = ()
    post_renderers: tuple[Mapping[str, Any], ...] = field(default=(), repr=False)
    """Kustomizations without ``resources``, applied to the output in order."""
    skip_schema_validation: bool = False
    tool: Literal["helm"] = "helm"


@dataclass(frozen=True, slots=True)
class KustomizeRequest:
    """``kustomize build`` of a directory. The versions apply to ``helmCharts``."""

    path: str
    kube_version: str = ""
    api_versions: tuple[str, ...] = ()
    post_renderers: tuple[Mapping[str, Any], ...] = field(default=(), repr=False)
    tool: Literal["kustomize"] = "kustomize"


RenderRequest = HelmRequest | KustomizeRequest


class RenderFailure(enum.StrEnum):
    """The reason why a source was not rendered."""

    NOT_FETCHABLE = "SourceNotFetchable"
    """A chart or base is not in an allowed source, or its download failed."""
    INVALID = "SourceInvalid"
    OVER_LIMIT = "RenderLimitExceeded"
    UNAVAILABLE = "RendererUnavailable"
    """The renderer is unreachable or busy. A retry may succeed."""


class RenderRefusal(Refusal):
    """A source was not rendered. The message is redacted."""

    def __init__(self, failure: RenderFailure, message: str) -> None:
        super().__init__(failure.value, message)
        self.failure = failure


class Renderer(Protocol):
    """Runs Helm or Kustomize on untrusted files."""

    async def render(self, files: Files, request: RenderRequest) -> list[dict[str, Any]]:
        """Return the rendered objects, without Helm tests and ``crds/``. Raises ``RenderRefusal``.

        Results are not cached, so rendering twice reveals random values.
        """
        ...
