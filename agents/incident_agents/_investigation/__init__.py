"""Investigation by a language model: read-only tools, the loop and the claim checks. It never votes or writes."""
