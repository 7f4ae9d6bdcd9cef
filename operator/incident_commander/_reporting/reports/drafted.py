"""The report section written by language models, labelled as such. Pure."""

from collections.abc import Iterator

from incident_commander._reporting.formatting.citations import describe_source
from incident_commander._reporting.reports.document import Block, Prose, Table
from incident_commander.api.explanation import Claim, Explanation
from incident_commander.api.phrases import split_camel_case


def build_model_draft(explanation: Explanation | None) -> Iterator[Block]:
    """Yield the model-written summary and hypotheses, each sentence with its citations."""
    if explanation is None or not (explanation.summary or explanation.hypotheses or explanation.claims):
        return
    models = dict.fromkeys(answer.model for answer in explanation.answers) or [explanation.model]
    yield Prose(f"Written by {', '.join(models)}. The cited evidence exists; check that it supports each statement.")
    claims: list[tuple[str, Claim]] = [(passage.part.value, passage) for passage in explanation.summary]
    claims += [("Cause", claim) for claim in explanation.claims]
    claims += [
        (f"Hypothesis: {split_camel_case(hypothesis.cause)}", hypothesis) for hypothesis in explanation.hypotheses
    ]
    yield Table(
        ("Part", "Sentence", "Evidence"),
        [(part, claim.text, "; ".join(map(describe_source, claim.evidence))) for part, claim in claims],
    )
