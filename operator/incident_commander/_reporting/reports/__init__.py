"""Incident and monthly reports, built as a ``Document`` and rendered as Markdown, HTML or PDF."""
