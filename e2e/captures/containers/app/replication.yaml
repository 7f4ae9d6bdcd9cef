pg_replication:
  query: "SELECT CASE WHEN pg_is_in_recovery() THEN extract(epoch FROM now() - pg_last_xact_replay_timestamp()) ELSE 0 END AS lag"
  master: true
  metrics:
    - lag: {usage: GAUGE, description: "Seconds that a replica is behind."}
