# Default values, also listed in README.md. Maps are preferred to lists because Helm merges maps but replaces lists.

# -- The most that the operator may do. observe grants no permission to write to workloads. approve rejects policies in mode Auto. auto allows every mode. Under each preset, nothing is written until a RemediationPolicy allows it.
preset: auto

image:
  # -- Image repository. Build the image with `docker build .` in the project root.
  repository: incident-commander
  # -- Image tag. Defaults to the chart's appVersion.
  tag: ""
  # -- Image digest (sha256:...). Takes precedence over the tag.
  digest: ""
  # -- Image pull policy.
  pullPolicy: IfNotPresent
# -- Image pull Secrets, for example [{name: registry}].
imagePullSecrets: []

# -- Labels that identify this cluster's alerts and series, for example {cluster: east}. Set them if several clusters share an Alertmanager or a Prometheus (Thanos, Mimir, VictoriaMetrics).
clusterLabels: {}

prometheus:
  # -- URL of Prometheus (or Thanos, Mimir), reachable from the pods. It turns on release analysis, change analysis and forecasts. Without it, the evidence has no metrics, and fixes are verified on pods alone.
  url: ""
  tokenSecret:
    # -- Existing Secret with a bearer token for Prometheus. Optional; requires HTTPS.
    name: ""
    # -- Key within the Secret.
    key: token
  caSecret:
    # -- Existing Secret with the private CA (PEM) that signed the Prometheus certificate. If empty, the public CAs are trusted.
    name: ""
    # -- Key within the Secret.
    key: ca.crt
  # -- Extra request headers, for example {X-Scope-OrgID: team-a} to select a Mimir tenant.
  headers: {}
  headersSecret:
    # -- Existing Secret with sensitive request headers, one "Name: value" per line. Optional.
    name: ""
    # -- Key within the Secret.
    key: headers
  # -- Filter queries by clusterLabels. Set to false if Prometheus serves only this cluster and uses them only as external labels.
  shared: true
  sigv4:
    # -- AWS Region of an Amazon Managed Prometheus workspace. If set, queries are signed with each pod's IAM role; see docs/reference/aws.md.
    region: ""

alertPolling:
  # -- Alertmanager to poll for alerts, as an alternative to its webhook; see docs/alertmanager.md. Prefer a headless Service, such as http://alertmanager-operated.monitoring:9093, or list the replicas, comma-separated.
  url: ""
  # -- Matchers that an alert must all satisfy, one per entry, for example ['severity!="info"'].
  matchers: []

traceStore:
  # -- Jaeger query service with your applications' traces, for example http://jaeger-query.monitoring:16686; see docs/reference/evidence.md.
  jaegerUrl: ""
  # -- Tempo query frontend, instead of Jaeger, for example http://tempo.monitoring:3200.
  tempoUrl: ""
  # -- Namespace of spans without k8s.namespace.name. Set it only if no other namespace uses the store.
  namespace: ""
  headersSecret:
    # -- Existing Secret with credentials and tenant headers, one "Name: value" a line. Optional.
    name: ""
    # -- Key within the Secret.
    key: headers
  caSecret:
    # -- Existing Secret with the store's private CA (PEM). If empty, the public CAs are trusted.
    name: ""
    # -- Key within the Secret.
    key: ca.crt

tracing:
  # -- OTLP/HTTP endpoint for traces, for example http://otel-collector.monitoring:4318; see docs/reference/monitoring.md. If empty, tracing is off.
  endpoint: ""
  # -- Fraction of Incidents to trace, from 0 to 1.
  sampleRatio: 1
  headersSecret:
    # -- Existing Secret with request headers for the endpoint, as name=value,name=value. Optional.
    name: ""
    # -- Key within the Secret.
    key: headers
  caSecret:
    # -- Existing Secret with the endpoint's private CA (PEM). If empty, the public CAs are trusted.
    name: ""
    # -- Key within the Secret.
    key: ca.crt

# -- Log level: debug, info, warning or error.
logLevel: info

gateway:
  # -- Number of replicas. The gateway is stateless; two replicas tolerate a node failure.
  replicas: 2
  autoscaling:
    # -- Create a HorizontalPodAutoscaler, with gateway.replicas as the minimum. Requires metrics-server.
    enabled: false
    # -- Maximum number of replicas.
    maxReplicas: 5
    # -- Target CPU usage per pod. A pod uses at most about one core.
    targetCpu: 500m
  # -- Resource requests and limits. Memory usage rises during an alert storm.
  resources:
    requests: {cpu: 50m, memory: 160Mi}
    limits: {memory: 512Mi}
  # -- ServiceAccount annotations.
  serviceAccountAnnotations: {}
  service:
    # -- Type of the Service that Alertmanager posts to.
    type: ClusterIP
    # -- Service port.
    port: 8080
    # -- Service annotations.
    annotations: {}
  tls:
    # -- Existing kubernetes.io/tls Secret. If set, the webhook is served over HTTPS. Renewed certificates are reloaded within a minute.
    secretName: ""
    certManager:
      # -- Create the TLS Secret with cert-manager.
      enabled: false
      issuerRef:
        # -- Name of the issuer.
        name: ""
        # -- Issuer or ClusterIssuer.
        kind: ClusterIssuer

console:
  # -- Run the web console and REST API; see docs/console.md.
  enabled: false
  # -- The address that users open, for example https://incidents.example.com. Sets the host and path of the Ingress or HTTPRoute, the OIDC redirect URI and the links in notifications. Leave it empty to use kubectl port-forward.
  url: ""
  # -- How the console acts as the user: token passes the user's bearer or OIDC ID token to the API server; impersonation is for an OIDC issuer that the API server does not trust.
  auth: token
  oidc:
    # -- Issuer URL. If empty, users log in with a Kubernetes bearer token.
    issuer: ""
    # -- Client ID. Register console.url followed by /auth/callback as its redirect URI.
    clientId: ""
    # -- Scopes to request. Some providers also need groups, and offline_access to refresh ID tokens.
    scopes: [openid, email, profile]
    # -- Also log users out at the provider. Register console.url followed by /login as the post-logout redirect URI.
    logout: false
    clientSecret:
      # -- Existing Secret with the client secret. Leave it empty for a public client.
      name: ""
      # -- Key within the Secret.
      key: client-secret
    caSecret:
      # -- Existing Secret with the issuer's private CA (PEM). If empty, the public CAs are trusted.
      name: ""
      # -- Key within the Secret.
      key: ca.crt
  impersonation:
    # -- Limit impersonation to the requests that the console makes. Requires the ConstrainedImpersonation feature gate (alpha in Kubernetes 1.35, beta in 1.36). If false, the console holds every permission of the listed users and groups.
    constrained: true
    # -- Users who may log in, including usernamePrefix. "*@example.com" allows a domain's verified addresses, and "*" every account of the issuer; both require constrained.
    users: []
    # -- Groups to pass on, including groupsPrefix. A user's other groups are dropped.
    groups: []
    # -- ID token claim with the username.
    usernameClaim: email
    # -- Accept an email claim without email_verified. Set this only if users cannot choose their address at the provider.
    assumeEmailVerified: false
    # -- Prefix for usernames, for example "oidc:".
    usernamePrefix: ""
    # -- Claim with the groups, or a dotted path such as realm_access.roles.
    groupsClaim: groups
    # -- Prefix for groups.
    groupsPrefix: ""
  session:
    # -- A session expires after this time without user input.
    idleSeconds: 3600
    # -- Maximum session lifetime.
    maxSeconds: 28800
    keySecret:
      # -- Existing Secret with the cookie encryption key, at least 32 random characters. Required for several replicas. If empty, a restart logs all users out.
      name: ""
      # -- Key within the Secret.
      key: key
  # -- Number of replicas.
  replicas: 1
  autoscaling:
    # -- Create a HorizontalPodAutoscaler, with console.replicas as the minimum. Requires metrics-server.
    enabled: false
    # -- Maximum number of replicas.
    maxReplicas: 5
    # -- Target CPU usage per pod. A pod uses at most about one core.
    targetCpu: 500m
  # -- Resource requests and limits.
  resources:
    requests: {cpu: 50m, memory: 160Mi}
    limits: {memory: 512Mi}
  # -- ServiceAccount annotations.
  serviceAccountAnnotations: {}
  service:
    # -- Service type. The console serves plain HTTP, so terminate TLS in front of it.
    type: ClusterIP
    # -- Service port.
    port: 8090
    # -- Service annotations.
    annotations: {}
  ingress:
    # -- Create an Ingress for the host in console.url.
    enabled: false
    # -- IngressClass. Defaults to the cluster's default class.
    className: ""
    # -- Secret with the host's TLS certificate. If empty, the ingress controller chooses the certificate.
    tlsSecretName: ""
    # -- Ingress annotations.
    annotations: {}
  httpRoute:
    # -- Create a Gateway API HTTPRoute for the host in console.url.
    enabled: false
    # -- HTTPS listeners to attach to, for example [{name: public, namespace: gateways, sectionName: https}].
    parentRefs: []
    # -- HTTPRoute annotations.
    annotations: {}

incidents:
  keep:
    # -- Retention of finished Incidents in days; 0 means unlimited. Those that need attention do not expire. Incidents labelled incidentcommander.io/keep=true are never deleted.
    days: 30
    # -- Maximum number of finished Incidents to retain; 0 means unlimited. Each uses about 50 KiB in etcd.
    count: 2000

coordinator:
  # -- Number of replicas. Uses leader election; a standby takes over within 25 s of a node failure.
  replicas: 1
  # -- Your longest helm --timeout. A fix waits this long for an upgrade whose state kube-state-metrics does not show.
  helmTimeoutSeconds: 300
  # -- Resource requests and limits.
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 384Mi}
  # -- ServiceAccount annotations.
  serviceAccountAnnotations: {}

executor:
  # -- Number of replicas. Uses leader election; a standby takes over within 25 s of a node failure.
  replicas: 1
  # -- System namespaces (kube-system, kube-public, kube-node-lease) that the executor may modify, provided a RemediationPolicy also lists them by exact name. Admission denies writes to the other system namespaces regardless of policy. Evictions are allowed everywhere, because node drains need them.
  systemNamespaces: []
  # -- Let the executor revert the creation or deletion of a Service, ConfigMap, route or HPA, any change to a NetworkPolicy, ResourceQuota or LimitRange, and the creation of a workload, which it stops. Applies in namespaces labelled `incidentcommander.io/managed=true`. Every such plan needs an approver who could make the same write. Has no effect under the preset observe, or without actions.RevertChange.
  revertObjects: true
  # -- Keys of labels that a mutating webhook changes or removes when a workload, ConfigMap, Service, route or HPA is updated. Admission otherwise denies such a write, because the executor may not change labels.
  mutatedLabels: []
  # -- Resource requests and limits.
  resources:
    requests: {cpu: 25m, memory: 128Mi}
    limits: {memory: 384Mi}
  # -- ServiceAccount annotations.
  serviceAccountAnnotations: {}

mcp:
  # -- Serve the assistant's tools over HTTPS; see docs/mcp.md. Callers with the ClusterRole `incident-proposer` can also propose fixes.
  enabled: false
  # -- The URL that clients use, as https://HOST/mcp. Defaults to https://mcp.NAMESPACE.svc/mcp.
  url: ""
  # -- Offer only the ten tools that find, propose and follow a fix.
  coreTools: false
  tls:
    # -- Existing kubernetes.io/tls Secret. This or certManager is required. Renewed certificates are reloaded within a minute.
    secretName: ""
    certManager:
      # -- Create the TLS Secret with cert-manager, for the host of mcp.url.
      enabled: false
      issuerRef:
        # -- Name of the issuer.
        name: ""
        # -- Issuer or ClusterIssuer.
        kind: ClusterIssuer
  oidc:
    # -- Users of console.oidc.issuer who may call the server, written as in console.impersonation.users, whose claims and prefixes apply. If empty, only ServiceAccounts may.
    users: []
    # -- Groups to consider in access reviews. A user's other groups are dropped.
    groups: []
    # -- Audience that access tokens must have. Defaults to mcp.url.
    audience: ""
    # -- Scopes that clients request besides console.oidc.scopes, such as one that adds the audience.
    scopes: []
  service:
    # -- Type of the Service.
    type: ClusterIP
    # -- Service annotations.
    annotations: {}
  # -- Number of replicas. Rate limits apply per replica.
  replicas: 1
  # -- Resource requests and limits.
  resources:
    requests: {cpu: 25m, memory: 256Mi}
    limits: {memory: 1Gi}
  # -- ServiceAccount annotations, such as the IAM role for Amazon Managed Prometheus.
  serviceAccountAnnotations: {}

# The scanner forecasts which resources will run out. It runs if prometheus.url is set.
scanner:
  # -- Shell globs for the namespaces to scan. Empty scans all namespaces and the nodes.
  namespaces: []
  # -- Built-in resources to skip, such as hpa.
  exclude: []
  # -- User-defined series, each with name, usage, limit and labels. See docs/reference/forecasting.md.
  series: []
  # -- Open an Incident if exhaustion is likely within this many seconds.
  horizonSeconds: 14400
  # -- Maximum Prometheus queries per minute.
  queriesPerMinute: 60
  # -- Resource requests and limits.
  resources:
    requests: {cpu: 50m, memory: 192Mi}
    limits: {memory: 384Mi}
  # -- ServiceAccount annotations.
  serviceAccountAnnotations: {}

# The Helm runner rolls back Helm upgrades as the ServiceAccounts that teams have lent it. It has no permissions on workloads or Secrets.
helmRunner:
  # -- Run the Helm runner. It does nothing until a team runs `incident-commander lend`.
  enabled: false
  # -- Resource requests and limits, including those of Helm itself.
  resources:
    requests: {cpu: 20m, memory: 128Mi}
    limits: {memory: 512Mi}

# The detector opens Incidents without waiting for an alert, except where a policy sets detection to Alerts.
detector:
  # -- Resource requests and limits.
  resources:
    requests: {cpu: 100m, memory: 192Mi}
    limits: {memory: 384Mi}
  # -- ServiceAccount annotations.
  serviceAccountAnnotations: {}

agents:
  # -- Number of replicas per agent, with leader election. Voting tolerates an unavailable agent, but diagnosis waits for its own, so use 2 for a standby that takes over within 25 s of a node failure.
  replicas: 1
  # -- Resource requests and limits per agent.
  resources:
    requests: {cpu: 40m, memory: 128Mi}
    limits: {memory: 384Mi}
  # -- Annotations for every agent's ServiceAccount.
  serviceAccountAnnotations: {}
  # -- Overrides for the detection agent. serviceAccountAnnotations are merged with the shared ones; resources replace them.
  detection: {serviceAccountAnnotations: {}, resources: {}}
  # -- Per-agent overrides; see agents.detection.
  diagnosis: {serviceAccountAnnotations: {}, resources: {}}
  # -- Per-agent overrides; see agents.detection.
  prediction: {serviceAccountAnnotations: {}, resources: {}}
  # -- Per-agent overrides; see agents.detection.
  resolution: {serviceAccountAnnotations: {}, resources: {}}
  # -- Per-agent overrides; see agents.detection.
  communication: {serviceAccountAnnotations: {}, resources: {}}
  # -- Per-agent overrides; see agents.detection.
  verification: {serviceAccountAnnotations: {}, resources: {}}

allInOne:
  # -- Run all components in one pod that impersonates the nine ServiceAccounts. For development only: in a single fault domain, votes are not independent.
  enabled: false
  # -- Resource requests and limits.
  resources:
    requests: {cpu: 100m, memory: 192Mi}
    limits: {memory: 768Mi}

gitOps:
  # -- Repositories that the executor may read and open pull requests in, as [{url, provider, namespaces, credentials}]; see docs/gitops.md.
  repositories: []
  # -- Namespace of Argo CD's control plane.
  argoNamespace: argocd
  # -- Allow the executor to pause reconciliation, which policies with gitOps: Mitigate need. That is the default in mode Auto, and needs no repository.
  pause: true
  # -- Seconds after which a pause pages on-call. The pause stays in effect.
  maxPauseSeconds: 14400
  renderer:
    # -- URL prefixes (https, http or oci) from which the renderer may fetch charts and Kustomize bases; see docs/reference/gitops-layouts.md.
    sources: []
    # -- ConfigMap whose ca.crt has additional CA certificates for the sources.
    caConfigMap: ""
    # -- Number of renderer pods. They run only if gitOps.repositories is set.
    replicas: 1
    # -- Resources of the renderer. Each of its two concurrent tool processes may use 512 MiB.
    resources:
      requests: {cpu: 50m, memory: 192Mi}
      limits: {memory: 1536Mi}

# The detection and verification agents record changes for a day. Each stores up to 2.5 MiB in ConfigMaps in the release namespace.
changes:
  # -- Additional resources to record, as plural.group, for example [certificates.cert-manager.io]. Both agents get permission to list them. Adding secrets records who changed a Secret and when, but permission to list Secrets also exposes their values.
  resources: []
  # -- Store e-mail addresses in the journal, so that objects with one can be restored whole. Anyone who can read ConfigMaps in the release namespace can then read the addresses of all namespaces. Setting it back to false erases them. Credentials are never stored.
  storeEmails: false

notifications:
  # -- Notification destinations, as NAME: {type: slack, ...}; see docs/reference/destination-types.md. Options ending in File accept a Secret reference, for example urlFile: {name: chat, key: url}.
  destinations: {}
  # -- Users who may make decisions with chat buttons, as [{user: ann@example.com, slack: T012/U034}], where user is the Kubernetes username. The coordinator can impersonate every listed user; see docs/notifications.md for the implications.
  people: []
  # -- Links to include in notifications, as NAME: URL, for example Dashboard: https://grafana.example/d/1?var-ns={namespace}. {namespace}, {name}, {kind}, {target}, {alert} and {runbook} are filled in from the Incident.
  links: {}
  # -- Alertmanager from which silences are read, for example http://alertmanager-operated.monitoring:9093. If empty, silences do not pause paging, and the detector reads them only from alertPolling.url.
  alertmanagerUrl: ""

audit:
  # -- Up to four external audit sinks, as NAME: {type: postgresql, ...}; see docs/reference/audit.md. Options ending in File accept a Secret reference.
  sinks: {}
  # -- Existing PersistentVolumeClaim for sinks of type file; mounted at /var/lib/incident-commander/audit.
  volumeClaim: ""

languageModels:
  # -- Language models that explain Incidents, as NAME: {type: openai, model: gpt-6-sol, apiKeyFile: {name: SECRET, key: KEY}}; see docs/reference/model-providers.md. If empty, no data is sent to any model. Options ending in File accept a Secret reference.
  models: {}
  # -- Models per task in order of preference, as explain: [NAME, NAME]. Defaults to all models, sorted by name; [] disables a task. Tasks: explain, investigate, hypotheses, guidance, recall, classify, summary, translate and compare (embedding models only).
  tasks: {}
  # -- Language to translate notifications about finished Incidents into, as a tag such as de or pt-BR.
  language: ""
  # -- Budgets per hour, day and month, as hour: {dollars: 5, tokens: 1250000}. reserve: 20 sets aside 20 percent for Critical Incidents. Per-namespace budgets: namespaces: {shop: {day: {dollars: 1}}}, where "*" applies to each unlisted namespace.
  limits: {}
  # -- Guardrail that screens all prompts and responses, as {type: bedrock, region: ...}; see docs/reference/model-providers.md.
  guardrail: {}

investigator:
  # -- Run the investigator, which answers questions from the console and Slack; see docs/investigation.md. Requires languageModels.models. It sends redacted logs and objects to the model.
  enabled: false
  # -- Also investigate Incidents that end with an unknown or uncertain cause.
  automatic: true
  # -- Investigate every Incident that the rules cannot fix, and let the model propose a fix. Requires the preset approve or auto.
  proposeFixes: false
  # -- Also investigate while a rule's unproven plan awaits approval, and show the approver the result. The plan stays as it is.
  secondOpinion: false
  # -- Let automatic investigations read the recorded changes of webhooks, RBAC, Namespaces, PriorityClasses and cluster DNS. They are sent to the model, whose text is then withheld from the Incident.
  readSharedObjects: false
  # -- Time limit of one investigation. Raise it for a slow local model.
  timeoutSeconds: 210
  # -- Resource requests and limits.
  resources:
    requests: {cpu: 25m, memory: 192Mi}
    limits: {memory: 768Mi}
  # -- ServiceAccount annotations, such as the IAM role for Bedrock.
  serviceAccountAnnotations: {}

# -- Log store for diagnosis and investigations, as {type: loki, url: ...}; see docs/reference/evidence.md. Options ending in File accept a Secret reference.
logStore: {}

memory:
  # -- Store that is searched for incidents similar to each new one, as {type: opensearch, url: ...}; see docs/reference/memory.md. Options ending in File accept a Secret reference.
  store: {}
  # -- Existing PersistentVolumeClaim with a local store named memory.db, as an alternative to memory.store.
  volumeClaim: ""

keys:
  # -- Validity of a new signing key in days. Rotate keys before they expire: `incident-commander keys rotate ROLE`.
  validityDays: 365

# -- Enabled actions. The defaults are the presets', which change no node or volume, block no traffic and stop no schedule. A disabled action is never proposed and the executor gets no permissions for it, regardless of policy; Incidents name the value that enables it. An enabled action runs only where a RemediationPolicy allows it.
actions:
  AbortRollout: true
  CordonNode: false
  DeleteJob: true
  DeletePod: true
  DrainNode: false
  Escalate: true
  EvictPod: true
  ExpandVolume: false
  GitOpsProposal: true
  IsolatePod: false
  LimitTraffic: false
  PatchHPA: true
  # Apply a proposed patch or manifest. Needs RevertChange.
  PatchObject: true
  RestartRollout: true
  RevertAsApprover: true
  # Lets every agent read ConfigMaps, because each agent checks a revert independently.
  RevertChange: true
  RollbackHelmRelease: true
  RollbackRollout: true
  RunJob: true
  ScaleWorkload: true
  SetEnv: true
  # Enable it together with customResourceFields.
  SetField: false
  SetResources: true
  SuspendCronJob: false
  SuspendJob: true
  UncordonNode: false

# -- What SetField may write, by custom resource (`plural.group`): `fields` (JSON Pointers below /spec), `annotations`, and `triggers` (annotations that start a one-off operation). RBAC and admission allow nothing else. Requires actions.SetField.
customResourceFields: {}

runbooks:
  # -- Install the built-in Runbooks as resources so that teams can inspect them. If false, they are loaded from the image and your own Runbooks may reuse their names.
  install: true

argoCD:
  # -- Render the setup hook as Argo CD sync waves. Required with Argo CD; leave it off with Helm and Flux.
  enabled: false

crds:
  # -- Update the CRDs before an upgrade. If false, an upgrade fails until the CRDs match the chart. Uninstalling never deletes them.
  install: true

metrics:
  # -- Annotate the pods with prometheus.io/scrape, port and path.
  scrapeAnnotations: false
  serviceMonitor:
    # -- Create a ServiceMonitor (requires the Prometheus Operator).
    enabled: false
    # -- ServiceMonitor, or VMServiceScrape to use the VictoriaMetrics operator instead.
    kind: ServiceMonitor
    # -- Labels by which your Prometheus selects ServiceMonitors, for example {release: kube-prometheus-stack}.
    additionalLabels: {}
    # -- Scrape interval. Defaults to the Prometheus global interval.
    interval: ""
    # -- Key in the gateway.tls Secret with the CA (PEM) that Prometheus uses to verify the certificate, which must be valid for gateway.NAMESPACE. cert-manager writes ca.crt. If empty, Prometheus uses its default CAs.
    gatewayCaKey: ca.crt

grafanaDashboard:
  # -- Three dashboards (executive, transparency, operations) as ConfigMaps that Grafana's sidecar picks up.
  enabled: false
  # -- Namespace of the ConfigMaps. Defaults to the release namespace.
  namespace: ""
  label:
    # -- Label by which the sidecar finds dashboards.
    key: grafana_dashboard
    # -- Value of that label.
    value: "1"
  folder:
    # -- Annotation from which the sidecar takes the folder.
    annotation: grafana_folder
    # -- Folder in Grafana.
    name: Incident Commander
  grafanaOperator:
    # -- Also create GrafanaDashboard resources (requires the Grafana Operator).
    enabled: false
    # -- Labels that select the Grafana instance.
    matchLabels: {dashboards: grafana}

prometheusRule:
  # -- Create a PrometheusRule that monitors Incident Commander itself (requires the Prometheus Operator).
  enabled: false
  # -- PrometheusRule, or VMRule to use the VictoriaMetrics operator instead.
  kind: PrometheusRule
  # -- Labels by which your Prometheus selects PrometheusRules, for example {release: kube-prometheus-stack}.
  additionalLabels: {}
  # -- Base URL where you publish docs/runbooks/alerts, used in runbook_url annotations. Defaults to the path in the repository.
  runbookBaseUrl: ""
  workloads:
    # -- Create a PrometheusRule with alerts for the workload failures that Incident Commander can diagnose.
    enabled: false

networkPolicies:
  # -- Create NetworkPolicies that limit each pod to the ports it needs. The values ending in To and From also limit the peers; see docs/reference/network-policies.md.
  enabled: true
  # -- NetworkPolicyPeers allowed to post alerts. Empty allows all sources.
  alertsFrom: []
  # -- NetworkPolicyPeers allowed to reach the console, such as the ingress controller. Empty allows all sources.
  consoleFrom: []
  # -- NetworkPolicyPeers allowed to reach the MCP server. Empty allows all sources.
  mcpFrom: []
  # -- NetworkPolicyPeers allowed to scrape metrics. Empty allows all sources.
  metricsFrom: []
  # -- NetworkPolicyPeers with the API server's addresses. While it is empty and cilium is false, every pod can reach any host on apiServerPorts, whatever the other values say.
  apiServerTo: []
  # -- Allow the API server as a Cilium entity instead of by address, which Cilium does not match for nodes. Creates CiliumNetworkPolicies.
  cilium: false
  # -- API server ports, including both the Service port and the target port.
  apiServerPorts: [443, 6443, 8443]
  # -- NetworkPolicyPeers for egress to Prometheus. Empty allows all destinations.
  prometheusTo: []
  # -- Prometheus ports, in addition to the port in prometheus.url. Include the Service's targetPort, which is what policies match.
  prometheusPorts: [9090]
  prometheusIngress:
    # -- Namespace of a Prometheus that restricts ingress, as kube-prometheus does (monitoring). If set, the chart adds a NetworkPolicy there that admits its pods.
    namespace: ""
    # -- Labels of the Prometheus pods.
    podLabels: {app.kubernetes.io/name: prometheus}
  # -- NetworkPolicyPeers for egress to Alertmanager. If empty, polling allows all destinations and reading silences uses notificationsTo.
  alertmanagerTo: []
  # -- Alertmanager's pod ports, in addition to the ports in its URLs.
  alertmanagerPorts: []
  alertmanagerIngress:
    # -- Namespace of an Alertmanager that already restricts ingress, as kube-prometheus does (monitoring). If set, the chart adds a NetworkPolicy there that admits its pods. If no other policy selects Alertmanager, this locks out Prometheus.
    namespace: ""
    # -- Labels of the Alertmanager pods.
    podLabels: {app.kubernetes.io/name: alertmanager}
  # -- NetworkPolicyPeers for egress to notification destinations. Empty allows all destinations.
  notificationsTo: []
  # -- Ports of notification destinations. List them here, because the chart cannot read URLs from Secrets.
  notificationPorts: [443]
  # -- NetworkPolicyPeers for egress to language models. Empty allows all destinations.
  languageModelsTo: []
  # -- Ports of language model endpoints.
  languageModelPorts: [443]
  # -- NetworkPolicyPeers for egress to the memory store, on port 443 and the port of its URL. Empty allows all destinations.
  memoryTo: []
  # -- NetworkPolicyPeers for egress to audit sinks. Empty allows all destinations.
  auditTo: []
  # -- Ports of audit sinks.
  auditPorts: [443, 5432]
  # -- NetworkPolicyPeers for egress to the port in tracing.endpoint. Empty allows all destinations.
  tracingTo: []
  # -- NetworkPolicyPeers for egress to the trace store. Empty allows all destinations.
  traceStoreTo: []
  # -- NetworkPolicyPeers for the executor's egress to gitOps.repositories. Empty allows all destinations.
  forgesTo: []
  # -- NetworkPolicyPeers for the renderer's egress to gitOps.renderer.sources. Empty allows all destinations.
  renderSourcesTo: []
  # -- NetworkPolicyPeers for egress to the log store. Empty allows all destinations.
  logStoreTo: []
  # -- NetworkPolicyPeers for the console's and the MCP server's egress to the OIDC provider. Empty allows all destinations.
  oidcTo: []
  # -- NetworkPolicyPeers for egress to the proxies in extraEnv. Empty allows all destinations.
  proxyTo: []
  # -- NetworkPolicyPeers for egress to AWS STS, from which pods with an IRSA role get credentials. If empty, each AWS integration's own peers apply.
  stsTo: []
  # -- NetworkPolicyPeers for DNS queries. Empty allows all destinations.
  dnsTo: []
  # -- The log store's pod ports, in addition to the port in its URL. Loki's gateway listens on 8080.
  logStorePorts: [8080]
  # -- The trace store's pod ports, in addition to the port in its URL.
  traceStorePorts: []
  # -- The OTLP collector's pod ports, in addition to the port in its URL.
  tracingPorts: []
  # -- The memory store's pod ports, in addition to the port in its URL.
  memoryPorts: []
  # -- A git server's pod ports, in addition to the port in its URL.
  forgePorts: []
  # -- Pod ports of gitOps.renderer.sources, in addition to the ports in their URLs.
  renderSourcePorts: []
  # -- The OIDC provider's pod ports, in addition to the port in its URL.
  oidcPorts: []
  # -- A proxy's pod ports, in addition to the port in its URL.
  proxyPorts: []
  # -- Additional egress rules for all pods except the renderer.
  extraEgress: []

podDisruptionBudgets:
  # -- Create PodDisruptionBudgets, so that a drain never evicts the last replica of a replicated component, and evicts agents without a standby one at a time.
  enabled: true

# -- Node selector for all pods.
nodeSelector: {}
# -- Tolerations for all pods. The chart adds 20 s for node.kubernetes.io/not-ready and unreachable, unless you list that key or set tolerationSeconds for all keys.
tolerations: []
# -- Affinity for all pods.
affinity: {}
# -- Require the replicas of a component to run on different nodes. Otherwise spreading is a preference, which the scheduler ignores on nodes without a zone label.
requireSeparateNodes: false
# -- Priority class for all pods. Use a high priority so that the operator is evicted last. For the two system classes, the chart adds the ResourceQuota that GKE requires, and hooks run without the class.
priorityClassName: ""
# -- Annotations of all pods, including hooks.
podAnnotations: {}
# -- Additional labels for all pods, including hooks.
podLabels: {}
# -- Additional environment variables for all containers, as NAME: value. The renderer gets only the proxy variables.
extraEnv: {}
