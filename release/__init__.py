"""Tooling that builds release artefacts from HEAD. The product does not import it."""
