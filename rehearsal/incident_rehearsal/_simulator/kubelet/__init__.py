"""The kubelet, which runs simulated containers and reports their status like the real one."""
