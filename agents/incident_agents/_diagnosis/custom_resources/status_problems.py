"""Pure functions that extract problems from the status of any custom resource.

They follow the API conventions (sig-architecture/api-conventions.md, "Typical status properties") and kstatus
(cli-utils/pkg/kstatus): most conditions are True when healthy, some such as ``Stalled`` are True on failure, and a
status observed for an older generation is ignored. Many resources also report a phase or state.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime

from incident_agents._diagnosis.symptoms.known_errors import advise_on_message
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._lazy_regex import compile_lazily

_POSITIVE_CONDITION = compile_lazily(
    r"\w*(Ready|Available|Healthy|Synced|Succeeded|Success|Valid|Accepted|Programmed|Reconciled|Established|Installed|"
    r"Registered|Launched|Initialized|Provisioned|Scheduled|Resolved\w*)"
)
"""Condition types that are True when healthy and False on failure."""
_NEGATIVE_CONDITION = compile_lazily(
    r"(Not|Un)Ready|\w*(Fail(ed|ure)|Errors?|Degraded|Stalled|Unhealthy|Unavailable|Unreachable|Blocked|Conflict(ed)?|"
    r"Exceeded|Invalid|Expired|Stuck|Fallback)"
)
"""Condition types that are True on failure."""
_FAILURE = compile_lazily(
    r"fail|(?<![a-z])err(?![a-z])|error|invalid|wrong|denied|refus|reject|exceed|exhaust|expired|unauthori|forbidden|"
    r"not ?found|unable|cannot|does ?not ?exist|abort|time[d ]*out|deadline|unreachable|unavailable|unhealthy|degraded|"
    r"not enough|insufficient|unrecoverable|fault|missing|conflict|stalled|^red$",
    re.IGNORECASE,
)
_WARNING = compile_lazily(r"(?<![a-z])warn(ing)?$", re.IGNORECASE)
"""A warning state that may have no impact, such as Ceph's ``HEALTH_WARN``."""
_FAILED_ATTEMPT = compile_lazily(r"fail|error|invalid|denied", re.IGNORECASE)
"""A reason that indicates a failed attempt."""
_IN_PROGRESS = compile_lazily(
    r"(\w+ )?(progress|in ?progress|reconcil(ing|iation in)|creat(e|ing)\b|provisioning|pending|waiting|"
    r"initiali[sz]ing|starting|installing|updating|upgrading|scaling|rolling|deploying|issuing|setting up|running|"
    r"paused|unknown)",
    re.IGNORECASE,
)
"""The start of a reason or message that indicates work in progress."""
_PAUSED = compile_lazily(r"paus|suspend", re.IGNORECASE)
_TERMINAL = compile_lazily(
    r"stalled|retries ?exceeded|exhausted|terminal|abort|unrecoverable|give up|given up", re.IGNORECASE
)
_STATE_KEY = compile_lazily(r"\w*(phase|state|status|health|robustness)", re.IGNORECASE)
_MESSAGE_KEY = compile_lazily(r"\w*(message|reason|error|errors)", re.IGNORECASE)
_MAX_PARTS = 60
"""The maximum number of conditions or status sections to inspect."""
_SKIPPED_KEYS = compile_lazily(r"history|previous|^last|^(?:conditions|listeners|parents)$", re.IGNORECASE)
"""Status keys that hold history or that ``routing.gateway_api`` handles."""
_COLON = compile_lazily(r':\s+(?=(?:[^"]*"[^"]*")*[^"]*$)')
"""A colon outside quotation marks."""
_WRAPPER = compile_lazily(
    r"(failed|unable|cannot|could not|error|errors?) (to|in|while|when|for|from|getting|creating)\b|^error( message)?$|"
    r"has failed|will be retried|^(\w+ ){0,3}(failed|error)$|is in \W?\w*err\w*\W? state|denied the request",
    re.IGNORECASE,
)
_GENERIC_MESSAGE = compile_lazily(
    r"(is|are|has|have|does|do)? ?n[o']t (been |have any |yet )?(be(en)? )?(ready|healthy|available|complete)|"
    r"not have minimum availability|\d+/\d+ \w+ (are )?ready|no endpoints available|would exceed context deadline|"
    r"deadline exceeded|time[d ]*out|unavailable|degraded|unhealthy|unready|incomplete status|back-off restarting|"
    r"is in \W?\w+\W? state\b|^failed to \w+ after \d+ attempt\(s\)$",
    re.IGNORECASE,
)
"""A message that reports a failure without giving its cause."""
_ADDRESS = compile_lazily(r"(?:\d{1,3}\.){3}\d{1,3}:\d{1,5}\b")


@dataclass(frozen=True, slots=True)
class StatusProblem:
    """A problem reported by a custom resource. ``path`` is the status field that contains it."""

    message: str
    reason: str
    path: str
    since: datetime | None
    in_progress: bool
    """The operation is in progress and has not failed yet."""
    full_message: str = ""
    """The full message. Its error-wrapping prefixes may identify the product that raised the error."""
    undecided: bool = False
    """Ready is Unknown with an unrecognised message. This is a problem only if it persists."""

    @property
    def summary(self) -> bool:
        """Whether the message is generic, giving neither a cause nor a failing address."""
        if not self.message or (self.message == self.reason and " " not in self.message):
            return True
        return _GENERIC_MESSAGE.search(self.message) is not None and not _ADDRESS.search(self.message)

    @property
    def final(self) -> bool:
        """Whether the controller has stopped retrying."""
        return _TERMINAL.search(f"{self.reason} {self.message}") is not None

    @property
    def is_known_error(self) -> bool:
        """Whether the message matches a known error, and so is not expected to clear by itself."""
        return bool(advise_on_message(self.full_message or self.message))


def find_status_problems(obj: Object) -> list[StatusProblem]:
    """Return the problems in the resource's status, most specific first and in-progress operations last."""
    status = fields.mapping(obj, "status")
    generation = fields.integer(obj, "metadata", "generation")
    if fields.text(obj, "metadata", "deletionTimestamp") or _is_stale(status, generation):
        return []
    problems = [*_parse_states(status), *_parse_conditions(status, "status", generation)]
    problems = problems or [
        problem for path, part in _iter_status_items(status) for problem in _parse_conditions(part, path, generation)
    ]
    state = next((text for key in ("phase", "state") if (text := fields.text(status, key))), "")
    if _PAUSED.match(state):
        problems = [problem for problem in problems if not problem.summary]
    elif _IN_PROGRESS.match(state):
        problems = [replace(problem, in_progress=problem.in_progress or problem.summary) for problem in problems]
    return sorted(
        problems, key=lambda problem: (problem.in_progress, problem.summary, problem.message == problem.reason)
    )


def unwrap_error(message: str) -> str:
    """Strip error-wrapping prefixes such as ``failed to X: error in Y:``, while more than three words remain."""
    parts = _rejoin_brackets(_COLON.split(clean_line(message)))
    while len(parts) > 1 and _WRAPPER.search(parts[0]) and len(re.findall(r"[A-Za-z]{2,}", ": ".join(parts[1:]))) > 3:
        parts.pop(0)
    return ": ".join(parts).strip(" .")


def _rejoin_brackets(parts: list[str]) -> list[str]:
    """Rejoin parts that were split inside brackets, as in ``no subnet (0 match: [role/elb])``."""
    joined: list[str] = []
    for part in parts:
        if joined and any(joined[-1].count(left) > joined[-1].count(right) for left, right in ("()", "[]", "{}")):
            joined[-1] = f"{joined[-1]}: {part}"
        else:
            joined.append(part)
    return joined


def _is_stale(status: Object, generation: int | None) -> bool:
    observed = fields.integer(status, "observedGeneration")
    return observed is not None and generation is not None and observed < generation


def _iter_status_items(status: Object) -> Iterator[tuple[str, Object]]:
    """Yield the path and value of status list items that may have conditions, such as ancestors, members or shards."""
    for key in list(status)[:_MAX_PARTS]:
        if not _SKIPPED_KEYS.search(key):
            yield from ((f"status.{key}[{n}]", part) for n, part in enumerate(fields.items(status, key)[:_MAX_PARTS]))


def _parse_conditions(status: Object, base_path: str, generation: int | None) -> Iterator[StatusProblem]:
    """Yield the status conditions that report a problem, skipping stale and informational ones."""
    for n, condition in enumerate(fields.items(status, "conditions")[:_MAX_PARTS]):
        type_, reason, message = (fields.text(condition, key) for key in ("type", "reason", "message"))
        # Contour nests a list of errors in the condition.
        message = "; ".join(fields.text(error, "message") for error in fields.items(condition, "errors")) or message
        # Argo CD conditions have no status and exist only while true. Cluster API, Knative and Azure set a severity.
        value = fields.text(condition, "status").lower() or "true"
        if _is_stale(condition, generation) or fields.text(condition, "severity") == "Info":
            continue
        mentions_failure = _FAILURE.search(f"{reason} {message}") is not None
        if _NEGATIVE_CONDITION.fullmatch(type_):
            is_problem = value == "true"
        elif _POSITIVE_CONDITION.fullmatch(type_):
            is_problem = value == "false" or (value == "unknown" and mentions_failure)
        else:
            is_problem = value == "false" and _FAILURE.search(reason) is not None
        since, path = fields.moment(condition, "lastTransitionTime"), f"{base_path}.conditions[{n}].message"
        if is_problem:
            in_progress = not _NEGATIVE_CONDITION.fullmatch(type_) and (
                _IN_PROGRESS.match(reason) is not None
                or (_IN_PROGRESS.match(message) is not None and not _FAILED_ATTEMPT.search(reason))
            )
            yield StatusProblem(unwrap_error(message), reason or type_, path, since, in_progress, clean_line(message))
        elif (type_, value) == ("Ready", "unknown") and reason:
            is_known_error = bool(advise_on_message(f"{reason}: {message}"))
            if is_known_error or since is not None:
                yield StatusProblem(
                    unwrap_error(message), reason, path, since, True, clean_line(message), not is_known_error
                )


def _parse_states(status: Object) -> Iterator[StatusProblem]:
    """Yield problems from state fields such as ``phase: Failed``, with the message from their sibling fields."""
    parts = [("status", status), *((f"status.{k}", v) for k, v in status.items() if isinstance(v, dict))]
    for path, part in parts[:_MAX_PARTS]:
        for key, value in part.items():
            if not isinstance(value, str) or not _STATE_KEY.fullmatch(key):
                continue
            is_warning = _WARNING.search(value[:200]) is not None
            in_progress = is_warning or _IN_PROGRESS.match(value) is not None
            if not in_progress and not _FAILURE.search(value[:200]):
                continue
            siblings = [
                fields.text(part, k) or ", ".join(fields.get_strings(part, k))
                for k in part
                if _MESSAGE_KEY.fullmatch(k)
            ]
            message = (
                _get_sync_error(part)
                or max((unwrap_error(text) for text in siblings), key=len, default="")
                or _join_detail_messages(part)
            )
            if (
                in_progress
                and not is_warning
                and not (_FAILURE.search(" ".join((message, *siblings))) or advise_on_message(message))
            ):
                continue
            since = next((at for k in part if k.endswith(("Time", "At")) and (at := fields.moment(part, k))), None)
            yield StatusProblem(
                message or clean_line(value), clean_line(value)[:100], f"{path}.{key}", since, in_progress
            )
            break


def _get_sync_error(part: Object) -> str:
    """Return the error of the first resource that failed in an Argo CD ``syncResult``, or ""."""
    objects = fields.items(part, "syncResult", "resources")
    failed = (resource for resource in objects if fields.text(resource, "status") == "SyncFailed")
    return next((unwrap_error(text) for resource in failed if (text := fields.text(resource, "message"))), "")


def _join_detail_messages(part: Object) -> str:
    """Join up to three nested messages, as in ``details: {OSD_DOWN: {message: ..}}``."""
    details = (value for key in part for value in fields.mapping(part, key).values())
    return "; ".join(list(filter(None, (fields.text(detail, "message") for detail in details)))[:3])
