"""The scanner, which finds resources that will run out and submits them to the gateway."""
