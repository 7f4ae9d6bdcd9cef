"""What a healthy production service has anyway: chronic errors, a usual error ratio, warning Events and a busy log."""

import random
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import lru_cache

BUSY_LINES_PER_SECOND = 200
_BUSY_RATIO, _CHRONIC_EVENT_RATIO = 0.125, 0.25
_PERIODS_SECONDS = (3.0, 7.0, 20.0, 30.0, 60.0, 60.0, 150.0, 300.0)
_ERROR_RATIOS = (0.0005, 0.002, 0.005, 0.01)
_FORMATS = (
    "{time} {LEVEL} {message}",
    'time={time} level={level} msg="{message}"',
    '{{"time":"{time}","level":"{level}","msg":"{message}"}}',
)
_ERRORS = (
    ("error", "usage report not sent: dial tcp 192.0.2.17:443: i/o timeout"),
    ("error", "statsd flush failed: write udp 127.0.0.1:8125: connection refused"),
    ("error", "update check failed: lookup releases.vendor.example: no such host"),
    ("error", "cannot save heap profile: open /var/lib/profiles/{n}.pprof: permission denied"),
    ("warn", "font cache not written: mkdir /home/app/.cache: read-only file system"),
    ("error", "http: TLS handshake error from 198.51.100.9:{n}: EOF"),
    ("error", "partner webhook {n} not delivered: x509: certificate has expired or is not yet valid"),
    ("error", "response {n} not written: broken pipe"),
    ("warn", "idle connection {n} closed: read: connection reset by peer"),
    ("error", "login {n} rejected: 401 Unauthorized: token is expired"),
    ("warn", "avatar lookup {n} skipped: 429 Too Many Requests"),
    ("error", "click {n} not stored: duplicate key value violates unique constraint clicks_pkey"),
    ("warn", "transaction {n} will be retried: deadlock detected"),
    ("error", "link preview {n} failed: context deadline exceeded"),
    ("error", "zone lookup failed: nodes is forbidden: cannot list resource nodes at the cluster scope"),
    ("error", "translation not loaded: open /app/locales/nb.json: no such file or directory"),
    (
        "error",
        "referrer of visit {n} not parsed\n"
        "Traceback (most recent call last):\n"
        '  File "/app/visits.py", line 88, in parse_referrer\n'
        "KeyError: 'utm_source'",
    ),
    (
        "error",
        "thumbnail {n} not rendered\n"
        "java.lang.IllegalArgumentException: unsupported colour space\n"
        "\tat com.example.media.Thumbnails.render(Thumbnails.java:141)",
    ),
)
_STARTUP_ERRORS = (
    ("warn", "environment variable CRASH_REPORT_DSN is not set"),
    ("error", "failed to load /app/.env.local: no such file or directory"),
    ("warn", "cannot raise the open file limit: operation not permitted"),
    ("warn", "unknown configuration key pool.legacy_mode"),
)
_BUSY_MESSAGES = ("cache lookup key=item:{n}", "session {n} loaded", "flag evaluated for account {n}")
_OLD_EVENTS = (
    ("Unhealthy", "Readiness probe failed: context deadline exceeded (Client.Timeout exceeded while awaiting headers)"),
    (
        "FailedMount",
        'MountVolume.SetUp failed for volume "kube-api-access" : failed to sync configmap cache: '
        "timed out waiting for the condition",
    ),
    ("FailedCreatePodSandBox", "Failed to create pod sandbox: failed to assign an IP address to container"),
    ("NetworkNotReady", "network is not ready: container runtime network not ready: cni plugin not initialized"),
)
_CHRONIC_EVENT = ("DNSConfigForming", "Nameserver limits were exceeded, some nameservers have been omitted")


@dataclass(frozen=True, slots=True)
class Message:
    """A log record, with ``{n}`` for a number that varies. Lines after the first are a stack trace."""

    format: str
    level: str
    text: str

    def render(self, at: float, number: int) -> list[str]:
        """Return the record's lines at a Unix time."""
        message, *stack = self.text.format(n=number).split("\n")
        time = f"{format_second(int(at))}.{int(at % 1 * 1000):03d}Z"
        return [self.format.format(time=time, level=self.level, LEVEL=self.level.upper(), message=message), *stack]


@dataclass(frozen=True, slots=True)
class Noise:
    """The noise of one application, which is the same in all of its pods and releases. The default is none."""

    errors: tuple[tuple[Message, float], ...] = ()
    """Each chronic error with the mean number of seconds between its records."""
    startup_error: Message | None = None
    busy_message: Message | None = None
    """The record that a ready container writes ``BUSY_LINES_PER_SECOND`` times a second."""
    error_ratio: float = 0.0
    old_events: tuple[tuple[str, str], ...] = ()
    """The reason and message of warnings about the start of the application's first pod."""
    chronic_events: tuple[tuple[str, str], ...] = ()
    """Warnings about every pod."""


@lru_cache(maxsize=256)
def generate_noise(seed: int, namespace: str, application: str, *, is_busy: bool = False) -> Noise:
    """Draw an application's noise, without affecting any other random choice of the seed."""
    rng = random.Random(f"noise/{seed}/{namespace}/{application}")
    log_format = rng.choice(_FORMATS)
    errors = [Message(log_format, *error) for error in rng.sample(_ERRORS, rng.randint(2, 4))]
    noise = Noise(
        errors=tuple((error, rng.choice(_PERIODS_SECONDS)) for error in errors),
        startup_error=Message(log_format, *rng.choice(_STARTUP_ERRORS)),
        busy_message=Message(log_format, "info", rng.choice(_BUSY_MESSAGES)) if rng.random() < _BUSY_RATIO else None,
        error_ratio=rng.choice(_ERROR_RATIOS),
        old_events=tuple(rng.sample(_OLD_EVENTS, rng.randint(1, 2))),
        chronic_events=(_CHRONIC_EVENT,) if rng.random() < _CHRONIC_EVENT_RATIO else (),
    )
    busy_message = noise.busy_message or Message(log_format, "info", _BUSY_MESSAGES[0])
    return replace(noise, busy_message=busy_message) if is_busy else noise


def name_application(image: str) -> str:
    """Return an image's name without its registry and tag."""
    return image.rpartition("/")[2].partition(":")[0]


@lru_cache(maxsize=4096)
def format_second(unix_seconds: int) -> str:
    """Format a time in RFC 3339, up to the fraction of a second."""
    return f"{datetime.fromtimestamp(unix_seconds, UTC):%Y-%m-%dT%H:%M:%S}"
