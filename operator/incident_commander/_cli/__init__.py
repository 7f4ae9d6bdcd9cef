"""The ``incident-commander`` and ``kubectl incident`` commands. No other layer imports this package."""
