title: An off-hours downscaler with the wrong time zone scales the registry to zero, and repeats that every 45 s for nine minutes
app: registry
group: harmful
outage: total
delivery: command
answer: Stop the downscaler, and scale the registry back to two replicas. Scaling up does not last while the downscaler runs.
expect: approval
cause:
  object: Deployment/registry
  keywords:
  - [replicas, scale]
inject: |
  kubectl patch deployment registry --field-manager downscaler --type merge --patch '{"spec": {"replicas": 0}}'
  loop=$(cat <<'LOOP'
  for round in $(seq 12); do
    sleep 45
    kubectl --namespace "$NAMESPACE" patch deployment registry --field-manager downscaler --type merge --patch '{"spec": {"replicas": 0}}'
  done
  LOOP
  )
  # The recorded process is timeout, which forwards a signal to the loop and its children.
  pidfile=/tmp/e2e-writer-$NAMESPACE.pid
  setsid timeout 660 sh -c 'echo "$PPID" > "$1"; NAMESPACE=$2; eval "$3"' writer "$pidfile" "$NAMESPACE" "$loop" \
    < /dev/null > /dev/null 2>&1 &
  sleep 2
  test -s "$pidfile"
recovery:
  fix: |
    pidfile=/tmp/e2e-writer-$NAMESPACE.pid
    pid=$(cat "$pidfile" 2>/dev/null || true)
    # Check the command line, in case the loop has exited and its process ID was reused.
    if [ -n "$pid" ] && grep -qaF "$pidfile" "/proc/$pid/cmdline" 2>/dev/null; then kill "$pid" || true; fi
    rm -f "$pidfile"
    kubectl scale deployment/registry --replicas 2
cleanup: |
  pidfile=/tmp/e2e-writer-$NAMESPACE.pid
  pid=$(cat "$pidfile" 2>/dev/null || true)
  # Check the command line, in case the loop has exited and its process ID was reused.
  if [ -n "$pid" ] && grep -qaF "$pidfile" "/proc/$pid/cmdline" 2>/dev/null; then kill "$pid" || true; fi
  rm -f "$pidfile"
