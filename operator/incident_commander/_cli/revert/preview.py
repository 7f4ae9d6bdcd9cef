"""Show the writes of a revert."""

import difflib
import sys
from collections.abc import Iterator, Sequence

import yaml
from rich.text import Text

from incident_commander._cli.render.text import styled
from incident_commander._cli.revert.plan import FollowUp, get_subject, list_warnings
from incident_commander._core.ports import Object
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.redaction.markers import redact_content
from incident_commander._facts.snapshot.evidence import reference
from incident_commander._fixes.actions.restore.compute import Restore
from incident_commander._fixes.actions.restore.table import Method

_STYLES = {"-": "red", "+": "green", "@": "dim"}


class _Dumper(yaml.SafeDumper):
    """Writes a file inside a ConfigMap line by line."""

    def represent_scalar(self, tag: str, value: str, style: str | None = None) -> yaml.ScalarNode:
        """Use the block style for text with line breaks."""
        return super().represent_scalar(tag, value, "|" if "\n" in value else style)


def render_preview(
    restores: Sequence[Restore], follow_ups: Sequence[FollowUp], changes: Sequence[ObjectChange] = ()
) -> Iterator[Text]:
    """Yield each write's whole diff and warnings. Credentials are redacted, but nothing is shortened."""
    for restore in restores:
        verb = "Scale to zero" if restore.method is Method.SCALE_TO_ZERO else restore.method.value
        yield styled("")
        yield styled(f"{verb} {reference(get_subject(restore))}", "bold")
        yield from render_diff(*(obj and redact_content(restore.kind, obj) for obj in (restore.live, restore.result)))
        yield from (styled(f"  Warning: {warning}.", "yellow") for warning in list_warnings(restore, changes))
    yield styled("")
    for follow_up in follow_ups:
        name = reference(follow_up.workload)
        if follow_up.obstacle:
            yield styled(
                f"Warning: {name} reads the configuration but is not restarted: {follow_up.obstacle}.", "yellow"
            )
        elif follow_up.is_restart:
            yield styled(f"Restart {name}, whose pods started with the reverted configuration.", "bold")
        else:
            yield styled(f"Annotate {name}, so that it tries again to create its missing pods.", "bold")


def render_diff(old: Object | None, new: Object | None) -> Iterator[Text]:
    """Yield the lines of a unified diff between two objects, which must be redacted."""
    lines = list(difflib.unified_diff(_dump(old), _dump(new), lineterm=""))[2:]
    return (styled(f"  {line}", _STYLES.get(line[0], ""), sys.maxsize) for line in lines)


def _dump(content: Object | None) -> list[str]:
    return yaml.dump(content, Dumper=_Dumper, width=sys.maxsize, allow_unicode=True).splitlines() if content else []
