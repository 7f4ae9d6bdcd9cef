"""Decisions made with chat buttons. They are written by impersonating the user, so RBAC and admission apply."""
