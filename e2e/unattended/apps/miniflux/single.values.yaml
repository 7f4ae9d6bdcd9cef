# A small installation, which migrates when it starts.
replicaCount: 1
strategy: {type: Recreate}
migrationJob: {enabled: false}
config: {RUN_MIGRATIONS: 1}
