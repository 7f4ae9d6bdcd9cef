"""Keep a shared object's content from the Incident's readers, once a model has read it. Pure.

No filter recognises a paraphrase or an encoding. So nothing that the model writes afterwards is used: it only chooses
among rows, objects, symptoms and changes that code knows, and code writes the text.
"""

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from typing import Any

from pydantic_core import from_json

from incident_agents._investigation.assessment import Row
from incident_agents._investigation.checks import SYMPTOMS_ID, resolve_ref
from incident_agents._investigation.prompt import Answer, Cause, Claim
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander.errors import Forbidden

WITHHELD_SENTENCE = "(Withheld, because the model has read a shared object.)"
WITHHELD_ERROR = "the model failed; its error is withheld, because it has read a shared object"
_REASON = "A language model suspects the reverted change. Its reason is withheld, because it has read a shared object."
_ONLY_REVERTS = "after reading a shared object, you can only preview and propose reverts by their changeId, or answer"


def restrict_answer(answer: Answer, results: Mapping[str, Sequence[Row]], refs: Iterable[str]) -> Answer:
    """Return the answer without any text of the model's. Unknown rows, objects and symptoms become empty."""
    ids = {row["id"] for rows in results.values() for row in rows}
    claims = [
        Claim(sentence=WITHHELD_SENTENCE, rows=sorted({row if row in ids else "" for row in claim.rows}))
        for claim in answer.claims
    ]
    if (cause := answer.cause) is not None:
        is_known = any(row.get("symptom") == cause.symptom for row in results.get(SYMPTOMS_ID, ()))
        ref = resolve_ref(cause.object, refs) or ""
        cause = Cause(object=ref, symptom=cause.symptom if is_known else "", sentence=WITHHELD_SENTENCE)
    return Answer(claims=claims, cause=cause)


def restrict_fix_call(tool: str, arguments: Mapping[str, Any], entries: Sequence[ObjectChange]) -> dict[str, Any]:
    """Return arguments that code wrote for a fix tool. Raises ``Forbidden`` unless it reverts some of ``entries``.

    The namespace's users can read a FixProposal, even a preview, and whatever a patch writes.
    """
    if tool == "propose_fix":
        return {"reason": _REASON}
    steps = arguments.get("steps") if tool == "preview_fix" else None
    with suppress(ValueError):
        steps = from_json(steps) if isinstance(steps, str) else steps
    targets = {entry.id: f"{entry.version.kind.kind}/{entry.version.name}" for entry in entries}
    ids = (
        [str(step.get("revert")) if isinstance(step, dict) else "" for step in steps] if isinstance(steps, list) else []
    )
    if not ids or not targets.keys() >= set(ids):
        raise Forbidden(_ONLY_REVERTS)
    return {"steps": [{"target": targets[change_id], "revert": change_id} for change_id in dict.fromkeys(ids)]}
