"""The detector, which watches workloads and sends the gateway an alert for each unambiguous failure."""
