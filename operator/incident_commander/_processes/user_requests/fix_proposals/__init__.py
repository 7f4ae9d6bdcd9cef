"""The client side of a FixProposal, shared by the CLI, the REST API, the MCP server and the investigator."""
