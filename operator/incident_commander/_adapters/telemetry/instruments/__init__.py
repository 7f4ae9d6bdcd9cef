"""Every metric that Incident Commander exposes, declared; ``docs/reference/metrics.md`` is made from it."""
