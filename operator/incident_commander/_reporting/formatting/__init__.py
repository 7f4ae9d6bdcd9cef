"""Text formatting shared by the CLI, notifications and reports. Pure."""
