"""MCP over Streamable HTTP: authentication, limits and one set of tools for each caller."""
