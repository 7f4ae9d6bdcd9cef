"""Command implementations, imported lazily to keep ``--help`` fast."""
