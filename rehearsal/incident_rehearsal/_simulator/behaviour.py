"""The behaviour of simulated applications, and the registry that holds their images."""

import math
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import datetime

from incident_commander._core.ports import Object

MIB = 1024 * 1024
UNPUBLISHED_TAG = "9.4.0-rc7"


@dataclass(frozen=True, slots=True)
class Exit:
    """A container's exit code and final log lines."""

    code: int
    lines: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class DatabaseClient:
    """A container's use of the PostgreSQL server behind a Service."""

    service: str
    sessions: int = 5
    """Short-lived sessions that the container needs to serve its requests."""
    leaked_per_second: float = 0.0
    """Sessions that are left in an open transaction until the process exits."""


@dataclass(frozen=True, slots=True)
class Behaviour:
    """The behaviour of one container run. Sizes are in bytes, CPU in cores and times in seconds."""

    memory_bytes: int = 64 * MIB
    memory_growth: float = 0.0
    """Bytes per second. The container is OOM-killed at its limit."""
    memory_ceiling: float = math.inf
    """Working set at which the growth stops."""
    cpu_cores: float = 0.05
    """CPU demand. The container is throttled if this exceeds its limit."""
    start_lines: tuple[str, ...] = ()
    periodic_log: str = ""
    """A line that is logged every ``periodic_log_seconds``."""
    periodic_log_seconds: float = 60.0
    exit_after: float | None = None
    exit: Exit = Exit(1)
    """How the process exits after ``exit_after`` seconds."""
    start_error: str = ""
    """If set, the container runtime fails to start the command with this error."""
    ready_after: float = 2.0
    """Startup time before probes succeed."""
    port: int | None = None
    """The listening port. None accepts connections on any port."""
    answer_status: int = 200
    answer_seconds: float = 0.01
    accepts_probes: Callable[[], bool] | None = None
    """Called for each probe. False refuses the connection."""
    failing: Callable[[], Exit | None] | None = None
    """Polled every few seconds. Returning an Exit terminates the container."""
    metrics: Mapping[str, Callable[[float], float]] = field(default_factory=dict)
    """Exported metrics by name, as functions of the container's age."""
    requests_per_second: Mapping[str, float] = field(default_factory=dict)
    """Load that the container generates, by the name of a Service in its namespace."""
    upstreams: tuple[str, ...] = ()
    """Services that the container calls once for each request it receives."""
    cpu_seconds_per_request: float = 0.004
    database: DatabaseClient | None = None
    max_connections: int = 0
    """If positive, the container is a PostgreSQL server with this connection limit."""
    written_bytes_per_second: float = 0.0
    """Rate at which the container fills its persistent volume."""
    has_steady_cpu: bool = False
    """Whether demand above the limit throttles every period. Bursty demand leaves some periods unthrottled."""
    error_ratio: float = 0.0
    """The fraction of requests that fail. Probes are not affected."""
    delay_seconds: float = 0.0
    """Latency that is added to each request, and to those of the callers. Probes are not affected."""
    request_path: str = "/api"
    """The path of the requests that the container generates."""
    failing_paths: tuple[str, ...] = ()
    """Paths on which every request fails."""
    messages_per_second: Mapping[str, float] = field(default_factory=dict)
    """The most messages that the container can consume, by queue."""
    discards_messages: bool = False
    """Whether it rejects the messages that it takes, so that the broker drops them."""
    breaks_callers: bool = False
    """Whether callers fail on its successful responses without logging an error, as after a renamed field."""


@dataclass(frozen=True, slots=True)
class Context:
    """The inputs of an application at startup."""

    pod: Object
    container: str
    tag: str
    env: Mapping[str, str]
    files: Mapping[str, str]
    """Content of mounted ConfigMaps, by key."""
    now: datetime
    restarts: int
    build: int = 0
    """How often the image's tag had been overwritten when it was pulled."""


Program = Callable[[Context], Behaviour]
"""Selects a container's behaviour each time it starts."""


@dataclass(frozen=True, slots=True)
class PullFailure:
    """An image pull error. ``code`` is the gRPC status."""

    code: str
    message: str


@dataclass(frozen=True, slots=True)
class Image:
    """An image repository with its tags and the application that it contains."""

    repository: str
    tags: frozenset[str]
    program: Program
    unauthorized: bool = False
    unreachable: bool = False


class Registry:
    """The simulated image registry."""

    def __init__(self) -> None:
        self._images: dict[str, Image] = {}
        self.builds: Counter[str] = Counter()
        """How often each image reference was overwritten. Only ``imagePullPolicy: Always`` gets the later builds."""
        self.fallback: Program | None = None
        """If set, unknown repositories contain this application under every tag except ``UNPUBLISHED_TAG``."""
        self.is_down = False

    def publish(self, image: Image) -> None:
        """Add or replace an image repository."""
        self._images[image.repository] = image

    def pull(self, reference: str) -> tuple[Image, str] | PullFailure:
        """Return the image and its tag, or a failure with containerd's error message."""
        basename = reference.rsplit("/", 1)[-1]
        tag = basename.split(":", 1)[1] if ":" in basename else "latest"
        repository = reference.removesuffix(f":{tag}")
        image = self._images.get(repository)
        if image is None and self.fallback is not None and tag != UNPUBLISHED_TAG:
            image = Image(repository, frozenset({tag}), self.fallback)
        prefix = f'failed to pull and unpack image "{reference}": failed to resolve reference "{reference}": '
        if self.is_down or (image is not None and image.unreachable):
            host = repository.split("/", 1)[0]
            text = f'failed to do request: Head "https://{host}/v2/": dial tcp: lookup {host}: i/o timeout'
            return PullFailure("Unknown", prefix + text)
        if image is not None and image.unauthorized:
            text = "pull access denied, repository does not exist or may require authorization: authorization failed"
            return PullFailure("Unknown", prefix + text)
        if image is None or tag not in image.tags:
            return PullFailure("NotFound", f"{prefix}{reference}: not found")
        return image, tag
