"""A finding's summary, with the parts that the summary of its root cause can repeat."""

from typing import Self


class Summary(str):
    """Text rendered as ``headline: detail``: what fails, and then the error message or reason.

    With ``+``, a prefix extends the headline and a suffix extends the detail. Other string operations drop the parts.
    """

    __slots__ = ("detail", "headline")

    headline: str
    detail: str

    def __new__(cls, headline: str, detail: str = "") -> Self:
        summary = super().__new__(cls, f"{headline}: {detail}" if detail else headline)
        summary.headline, summary.detail = headline, detail
        return summary

    def __add__(self, suffix: str, /) -> str:
        return Summary(self.headline, f"{self.detail}{suffix}") if self.detail else self.headline + suffix

    def __radd__(self, prefix: str, /) -> Summary:
        return Summary(f"{prefix}{self.headline}", self.detail)
