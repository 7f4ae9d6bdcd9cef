"""Evidence collection: what to request, the limits, and the gaps that remain."""
