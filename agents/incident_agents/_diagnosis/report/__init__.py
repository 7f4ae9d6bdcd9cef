"""Reports for the ``diagnose`` command, for users and scripts. Analysers do not import this package."""
