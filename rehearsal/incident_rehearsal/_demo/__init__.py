"""The backend of ``incident-commander console --demo``: the real operator on a simulated cluster."""
