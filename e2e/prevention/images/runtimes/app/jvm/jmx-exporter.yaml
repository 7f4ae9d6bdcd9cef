# Export only the agent's built-in JVM and process metrics.
includeObjectNames: ["java.lang:type=Runtime"]
rules:
  - pattern: "^$"
