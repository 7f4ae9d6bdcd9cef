"""The operator's processes. Each reads its input, calls the decisions in the layers below, and stores the result."""
