"""At-least-once delivery of notifications, reports and audit events, without blocking remediation."""
