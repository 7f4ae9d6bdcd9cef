"""The page table, which decides whether on-call is needed, and by when."""
