"""Attribute an application's series to its own pod if they pass through an OpenTelemetry Collector. Pure.

Such series name the pod in ``k8s_`` labels. If Prometheus scrapes the Collector, ``namespace``, ``pod`` and
``container`` are the Collector's, and the application's ``job`` becomes ``exported_job``.
"""

import re
from collections.abc import Sequence

_PUSHED_LABELS = {label: f"k8s_{label}_name" for label in ("namespace", "pod", "container")}
_LABEL = f"({'|'.join(_PUSHED_LABELS)})"
_SCOPE, _PUSHED_SCOPE = "$scope", "$pushed_scope"


def include_pushed_series(template: str, labels: Sequence[str]) -> str:
    """Extend a catalogue query for scraped pods, whose series ``labels`` identify, to pushed series."""
    scraped = template.strip().replace(_SCOPE, f'{_SCOPE},k8s_pod_name="",exported_job=""')
    pushed = re.sub(rf"\b{_LABEL}\b", _rename, f"max by ({', '.join(labels)}) ({template.strip()})")
    pushed = pushed.replace(_SCOPE, f'{_PUSHED_SCOPE},k8s_pod_name!=""')
    for label in (label for label in labels if label in _PUSHED_LABELS):
        pushed = f'label_replace({pushed}, "{label}", "$1", "{_PUSHED_LABELS[label]}", "(.*)")'
    return f"({scraped}) or on ({', '.join(labels)}) {pushed}"


def fill_scope(template: str, scope: str) -> str:
    """Put label matchers in place of ``$scope``, and the same matchers in the query for pushed series."""
    return template.replace(_PUSHED_SCOPE, re.sub(rf"(?<![^,]){_LABEL}(?==)", _rename, scope)).replace(_SCOPE, scope)


def _rename(label: re.Match[str]) -> str:
    return _PUSHED_LABELS[label[0]]
