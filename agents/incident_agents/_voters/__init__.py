"""The six agents, one package each, and the code that they share. An agent reads evidence, reports and votes.

The packages do not import each other. ``assembly`` builds them for the runtime and the simulator.
"""
