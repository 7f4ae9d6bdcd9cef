"""Pod log lines that match the error in a custom resource's status. They often include the root cause."""

import re
from collections.abc import Iterator, Sequence

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.custom_resources.relations import find_relations
from incident_agents._diagnosis.custom_resources.status_problems import StatusProblem
from incident_agents._diagnosis.symptoms.known_errors import match_product_error
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.logs.transcript import RECENCY_RECENT
from incident_commander._facts.snapshot import citing
from incident_commander.api.statement import Citation

_MAX_QUOTE_LENGTH = 160


def find_matching_log_line(
    case: Case, obj: Object, problems: Sequence[StatusProblem]
) -> list[tuple[StatusProblem, Citation]]:
    """Return at most one recent pod log line that matches the same known error as the resource's status."""
    errors = [
        known_error.error
        for entry in problems
        if (known_error := match_product_error(entry.full_message or entry.message)) is not None
    ]
    for error in errors[:1]:
        for transcript in (case.listen(log) for pod in _iter_pods(case, obj) for log in case.logs(pod)):
            for entry in reversed(list(transcript.iter_containing(tuple(error.phrases.texts)))):
                if (
                    transcript.recency(entry.last) >= RECENCY_RECENT
                    and (match := error.phrases.match(entry.line)) is not None
                ):
                    excerpt = extract_message(entry.line, _MAX_QUOTE_LENGTH, preferred=match.re)
                    return [(StatusProblem(excerpt, "", "", None, False), citing.cite_log(transcript.log, entry.line))]
    return []


def _iter_pods(case: Case, obj: Object) -> Iterator[Object]:
    """Yield the resource's pods. A pod known only from its log matches if it is named ``<resource>-<number>``."""
    managed, numbered = (
        {w.ref for w in find_relations(case, obj).managed},
        re.compile(rf"{re.escape(fields.name(obj))}-\d+"),
    )
    for workload in case.workloads:
        is_local_pod = workload.kind == "Pod" and workload.namespace == fields.namespace(obj)
        if workload.ref in managed or (is_local_pod and numbered.fullmatch(workload.name)):
            yield from workload.active_pods
