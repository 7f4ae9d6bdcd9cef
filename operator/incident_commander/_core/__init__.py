"""The decision tables, the voting protocol and the interfaces to external systems. No module here performs I/O."""
