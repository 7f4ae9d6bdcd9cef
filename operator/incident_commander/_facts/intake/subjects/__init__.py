"""Find an alert's subject: list every reading of its labels, and look each up in an index of the cluster. Pure."""
