"""The six agents (``_voters``), the investigation by a language model and the rule-based diagnosis."""
