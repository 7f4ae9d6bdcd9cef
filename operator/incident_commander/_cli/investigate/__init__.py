"""The investigation commands, and their tools in the MCP server."""
