"""Fallback when no analyser finds a specific cause: rank all error messages ("complaints") in the evidence."""
