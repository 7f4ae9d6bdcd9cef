"""The decision tables, each beside the facts that it may read. They import only ``api``.

A fact is an enum, and the first matching row wins. The code that measures a fact stays with the table's caller.
"""
