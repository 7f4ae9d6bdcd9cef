"""Actions whose write the approver makes. The operator plans, certifies, observes and verifies them."""
