"""Generators for `docs/reference/`, which read the CRDs, settings, CLI and decision code."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
