# The initial configuration sends no notifications. `python -m e2e` replaces it
# once it knows the gateway's address and token (e2e/harness/monitoring.py).
route:
  receiver: nobody
receivers:
  - name: nobody
