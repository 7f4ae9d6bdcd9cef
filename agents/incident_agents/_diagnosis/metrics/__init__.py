"""Normalise exporter metrics and detect changes in them, for analysers, ``symptoms`` and the report."""
