"""Keep the next deployment of an object working after a write, whichever tool deploys it."""
