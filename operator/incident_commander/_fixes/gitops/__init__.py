"""From a live object to its source in git, and from a plan to a pull request. All I/O goes through ports."""
