"""Find the rows that a claim cites. Pure."""

import re
from collections.abc import Mapping, Sequence

from incident_agents._investigation.assessment import Row
from incident_agents._investigation.prompt import Claim
from incident_commander.api.investigation import MAX_CITED_ROWS

_MIN_QUOTE_LENGTH, _MAX_QUOTE_LENGTH = 8, 400


def find_cited_rows(claim: Claim, results: Mapping[str, Sequence[Row]]) -> list[Row] | str:
    """Return the cited rows, or why the citation is invalid."""
    if claim.result and not claim.rows:
        return _find_quoted_rows(claim, results)
    cited = dict.fromkeys(claim.rows)
    if not 0 < len(cited) <= MAX_CITED_ROWS:
        return f"must cite 1 to {MAX_CITED_ROWS} rows"
    rows = {str(row["id"]): row for result in results.values() for row in result if "id" in row}
    return [rows[row_id] for row_id in cited] if cited.keys() <= rows.keys() else "cites a row that does not exist"


def _find_quoted_rows(claim: Claim, results: Mapping[str, Sequence[Row]]) -> list[Row] | str:
    """Resolve a citation by result and quotation, as in transcripts whose rows have no ID."""
    if claim.result not in results:
        return "cites a result that does not exist"
    quote = _normalise(claim.quote)
    if not quote or len(claim.quote) > _MAX_QUOTE_LENGTH:
        return f"needs a quotation of at most {_MAX_QUOTE_LENGTH} characters"
    rows = [row for row in results[claim.result] if _is_quoted(quote, row)]
    return rows[:MAX_CITED_ROWS] or "quotes text that is not in the cited result"


def _is_quoted(quote: str, row: Row) -> bool:
    """Return True for a whole value, or for a passage that does not begin or end inside a word or number."""
    if any(quote == _normalise(str(value)) for value in row.values()):
        return True
    before = r"(?<![^\W_])(?<!\d\.)" if quote[0].isalnum() else ""
    after = r"(?![^\W_])(?!\.\d)" if quote[-1].isalnum() else ""
    is_specific = len(quote) >= _MIN_QUOTE_LENGTH and quote not in row
    return is_specific and bool(re.search(before + re.escape(quote) + after, _normalise(_format_row(row))))


def _format_row(row: Row) -> str:
    return ", ".join(f"{key}: {value}" for key, value in row.items())


def _normalise(text: str) -> str:
    """Ignore case, spacing and the quotation marks and escapes that JSON adds."""
    return " ".join(re.sub(r"([:,])", r"\1 ", re.sub(r"""["'\\]""", "", text)).casefold().split())
