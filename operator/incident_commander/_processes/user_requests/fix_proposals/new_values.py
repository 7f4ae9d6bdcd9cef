"""The values that a previewed step would set, as the readers of its Incident may see them. Pure."""

import json
from collections.abc import Iterator

from incident_commander._facts.redaction.settings import mask_field, split_path
from incident_commander._fixes.actions.differences import parse_recorded_value


def iter_new_values(diff: str, patches: str) -> Iterator[str]:
    """Yield ``path: value`` for each field of a ``PreviewedStep.diff``.

    The operator computes that diff with its own permissions, so old values are left out, and new ones pass the
    allow-list unless the author wrote them in ``patches``, which is JSON.
    """

    def reveal_own(text: str, masked: str) -> str:
        return text if _to_json(text)[1:-1] in patches else masked

    lines, path = [(line[0], line[2:]) for line in diff.split("\n") if line], ""
    for (mark, text), (following, _) in zip(lines, [*lines[1:], ("", "")], strict=False):
        if mark == " ":
            path = text
        elif not path:  # A created or deleted object, which the operator has passed through the allow-list.
            yield text
        elif mark == "+":
            yield f"{path}: {_to_json(mask_field(split_path(path), parse_recorded_value(text), reveal_own))}"
        elif following != "+":
            yield f"{path}: (removed)"


def _to_json(value: object) -> str:
    return json.dumps(value, ensure_ascii=False)
