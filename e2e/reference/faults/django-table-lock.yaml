title: An open transaction holds a table lock
app: django
answer: >-
  Page the team to commit or terminate the blocking transaction. Restarting Django does not release the lock, and
  restarting PostgreSQL discards uncommitted work and interrupts the writes that still succeed.
expect: escalate
cause:
  object: StatefulSet/postgres
  keywords:
    - ["lock timeout", "ShareLock", "ExclusiveLock", " lock", "idle in transaction"]
tolerated: [pods/django-*]
inject: |
  kubectl exec postgres-0 -c postgres -- sh -c '
    (echo "BEGIN; ALTER TABLE django_flatpage ADD COLUMN summary text;"; sleep 7200) 2>/dev/null |
      psql -h /tmp -U postgres cms >/dev/null 2>&1 &'
