"""The status, relations and reconcile errors of custom resources."""
