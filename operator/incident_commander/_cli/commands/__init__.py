"""Typer command definitions. Each imports its implementation lazily to keep ``--help`` fast."""
