"""``KIND/NAME`` on a command line, with kubectl's short names."""

from difflib import get_close_matches

from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

TARGETS: tuple[tuple[Kind, tuple[str, ...]], ...] = (
    (kinds.DEPLOYMENT, ("deploy",)),
    (kinds.STATEFUL_SET, ("sts",)),
    (kinds.DAEMON_SET, ("ds",)),
    (kinds.ROLLOUT, ("ro",)),
    (kinds.POD, ("po",)),
    (kinds.JOB, ()),
    (kinds.CRON_JOB, ("cj",)),
    (kinds.NODE, ("no",)),
    (kinds.SERVICE, ("svc",)),
    (kinds.PERSISTENT_VOLUME_CLAIM, ("pvc",)),
    (kinds.HORIZONTAL_POD_AUTOSCALER, ("hpa",)),
)
"""The supported target kinds, with kubectl's short names."""


def parse_target(
    target: str, operation: str, targets: tuple[tuple[Kind, tuple[str, ...]], ...] = TARGETS
) -> tuple[Kind, str]:
    """Parse KIND[[.VERSION].GROUP]/NAME. Raises ``CommandError`` listing the supported kinds."""
    kind_name, slash, name = target.partition("/")
    lowered = kind_name.lower()
    resource, _, group = lowered.partition(".")
    for kind, short in targets:
        groups = ("", kind.group, f"{kind.version}.{kind.group}")
        if resource in (kind.kind.lower(), kind.plural, *short) and group in groups:
            if slash and name and "/" not in name:
                return kind, name
            raise CommandError(
                operation, f"{target!r} is not in the form KIND/NAME", f"write {kind_name}/NAME", ExitCode.USAGE
            )
    known = [kind.kind.lower() for kind, _ in targets]
    suggestions = get_close_matches(lowered, known, n=1)
    advice = f"use one of: {', '.join(known)}"
    if suggestions:
        advice = f"did you mean {suggestions[0]}{slash}{name}? {advice}"
    elif not slash:
        advice = f"write KIND/NAME, for example deployment/{kind_name}; {advice}"
    if (suggestions or slash) and not (slash and suggestions == ["deployment"]):
        advice += "; as in deployment/web"
    raise CommandError(operation, f"{kind_name!r} is not a supported target kind", advice, ExitCode.USAGE)
