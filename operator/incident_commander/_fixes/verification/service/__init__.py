"""Judge a write by what the users of its workload get. Pure."""
