"""Pure evaluation of post-change checks as Pass, Fail or Inconclusive, used by the coordinator and the agents."""
