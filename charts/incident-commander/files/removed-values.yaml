# Values that the chart refuses, each with the step to take. `make manifests` lets them pass values.schema.json, which Helm
# checks first.
agents.crossCheckLogs: Three agents always read logs, so a plan no longer needs approval because it rests on them. To approve every plan, use mode Approve.
changes.enabled: The change journal is always on, so more changes can be reverted. To revert none, set actions.RevertChange and actions.PatchObject to false.
detector.changeAnalysis: "It runs if prometheus.url is set. To turn it off, set detection: Alerts in each existing RemediationPolicy."
detector.enabled: "The detector always runs. To turn it off, set detection: Alerts in each existing RemediationPolicy."
detector.ignoreSilences: Silences apply if notifications.alertmanagerUrl or alertPolling.url is set.
detector.helmTimeoutSeconds: "Set coordinator.helmTimeoutSeconds to the same number."
detector.readHelmReleases: "A release's state now comes from kube-state-metrics, without access to Secrets."
detector.releaseAnalysis: "It runs if prometheus.url is set. To turn it off, set detection: Alerts in each existing RemediationPolicy."
executor.readOnly: "If it was true, you must set preset: observe, or the executor gets permission to write to workloads."
fixProposals.enabled: Fixes can be proposed unless the preset is observe. To accept none, bind no user to the ClusterRole incident-proposer, and delete autoProposers from your RemediationPolicies.
gateway.readConfigMaps: The gateway always lists ConfigMaps.
notifications.format: "Set the type of notifications.destinations.webhook: slack for the format Slack, or else webhook."
notifications.tokenSecret: "Set tokenFile: {name: SECRET, key: token} on the destination in notifications.destinations."
notifications.urlSecret: "Set notifications.destinations.webhook to {type: TYPE, urlFile: {name: SECRET, key: KEY}}, with the same Secret and key."
scanner.enabled: "The scanner runs if prometheus.url is set. Limit it with scanner.namespaces. To act on no forecast, set prevention: Observe in your RemediationPolicies."
