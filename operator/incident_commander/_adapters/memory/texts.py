"""BM25 search over an on-disk tantivy index."""

import shutil
import tempfile
from collections.abc import Iterable
from math import log
from pathlib import Path

import tantivy

from incident_commander._facts.text.search.terms import as_written, compute_idf, extract_terms
from incident_commander._facts.text.search.texts import Search

_HEAP_BYTES = 50_000_000
"""Bytes that the writer may use before it begins another segment."""
_MIN_TERM_WEIGHT = 0.002
"""Terms below this fraction of the query weight are skipped. They match most texts and dominate search time."""
_TERMS = "terms"
"""The file that stores the total term count."""


class NearTexts:
    """An immutable index keyed by pattern number. Raises ``OSError``, or ``ValueError`` from tantivy."""

    def __init__(self, folder: Path) -> None:
        self._terms = int((folder / _TERMS).read_text(encoding="ascii"))
        self._index = tantivy.Index.open(str(folder))
        self._index.config_reader(reload_policy="manual")
        self._searcher = self._index.searcher()

    def search(self, text: str) -> Search:
        """Build a query whose terms are weighted by their rarity in this index."""
        query_terms, texts = as_written(text), self._searcher.num_docs
        weights = {term: compute_idf(term, texts, self._searcher.doc_freq("text", term)) for term in query_terms}
        return Search(query_terms, weights, self._terms / texts)

    def nearest(self, search: Search, limit: int) -> list[tuple[int, float]]:
        """Return pattern numbers and scores, best first.

        Scores are upper bounds, because tantivy rounds lengths down (``fieldnorm/code.rs``).
        """
        total = sum(search.weights.values())
        significant = {term: count for term, count in search.weights.items() if count > _MIN_TERM_WEIGHT * total}
        skipped_weight = 1 - sum(significant.values()) / total if total else 0.0
        clauses = [(tantivy.Occur.Should, self._build_term_query(term, count)) for term, count in significant.items()]
        hits = self._searcher.search(tantivy.Query.boolean_query(clauses), limit, count=False).hits
        numbers = self._searcher.fast_field_values("number", [address for _, address in hits])
        pairs = zip(numbers, hits, strict=True)
        return [
            (number, points / search.max_score + skipped_weight)
            for number, (points, _) in pairs
            if isinstance(number, int)
        ]

    def _build_term_query(self, term: str, weight: float) -> tantivy.Query:
        """Build a term query whose weight replaces tantivy's ``idf`` (``query/bm25.rs``)."""
        frequency = self._searcher.doc_freq("text", term)
        idf = log(1 + (self._searcher.num_docs - frequency + 0.5) / (frequency + 0.5))
        return tantivy.Query.boost_query(
            tantivy.Query.term_query(self._index.schema, "text", term, "freq"), weight / idf
        )


def write_index(folder: Path, texts: Iterable[tuple[int, str]]) -> None:
    """Write an index atomically, unless another process does so first. Raises ``OSError`` or ``ValueError``."""
    builder = tantivy.SchemaBuilder()
    builder.add_integer_field("number", fast=True)
    builder.add_text_field("text", tokenizer_name="whitespace", index_option="freq")
    draft = Path(tempfile.mkdtemp(dir=folder.parent))
    try:
        writer = tantivy.Index(builder.build(), str(draft)).writer(heap_size=_HEAP_BYTES, num_threads=1)
        total = 0
        for number, text in texts:
            tokens = extract_terms(text)
            total += len(tokens)
            writer.add_document(tantivy.Document(number=number, text=" ".join(tokens)))
        writer.commit()
        writer.wait_merging_threads()
        (draft / _TERMS).write_text(str(total), encoding="ascii")
        draft.rename(folder)
    except OSError:
        if not folder.is_dir():
            raise
    finally:
        shutil.rmtree(draft, ignore_errors=True)
