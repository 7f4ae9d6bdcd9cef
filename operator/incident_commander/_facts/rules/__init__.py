"""DiagnosisRules and built-in signatures: loading, validation and matching."""
