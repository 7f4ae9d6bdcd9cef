"""The communication agent: checks policy, selects the audience and summarises the plan."""
