"""The hold table, which decides how another Incident affects this one."""
