"""The six agents. Each reports findings from the evidence and votes on plans by its own criteria.

Each agent is a package, and they do not import each other. ``assembly`` builds them for ``runtime`` and the simulated
cluster.
"""

from incident_commander.moved import install

install()
