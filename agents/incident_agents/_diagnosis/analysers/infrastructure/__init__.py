"""Analysers for nodes, the control plane and cluster controllers."""
