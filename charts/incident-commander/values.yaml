# Every value with its meaning; README.md has the same as a table. Maps are used where lists would be replaced as a whole.

image:
  # -- Where the image is; built by `docker build .` from the project's Dockerfile.
  repository: incident-commander
  # -- Tag; empty: the chart's appVersion.
  tag: ""
  # -- Digest (sha256:...), which wins over the tag.
  digest: ""
  # -- When the node pulls it.
  pullPolicy: IfNotPresent
# -- Secrets for pulling the image, as a list of names: [{name: registry}].
imagePullSecrets: []

# -- Where several clusters share an Alertmanager or a Prometheus (Thanos, Mimir, VictoriaMetrics): the labels by which alerts and series of this one are known, for example {cluster: east}.
clusterLabels: {}

prometheus:
  # -- URL of Prometheus (or Thanos, Mimir) as the pods reach it. Without it metrics and alert states are gaps in the evidence, and no fix can be proven.
  url: ""
  tokenSecret:
    # -- Existing Secret with a bearer token for Prometheus, which is sent by HTTPS only; empty: none is sent.
    name: ""
    # -- Key of that Secret.
    key: token
  caSecret:
    # -- Existing Secret with the CA (PEM) that signed Prometheus' certificate, where it is your own; empty: the public ones count.
    name: ""
    # -- Key of that Secret.
    key: ca.crt
  # -- Headers that it wants, for example {X-Scope-OrgID: team-a} for Mimir's tenant.
  headers: {}
  headersSecret:
    # -- Existing Secret with headers that are secret, one "Name: value" a line; empty: there are none.
    name: ""
    # -- Key of that Secret.
    key: headers
  # -- Where clusterLabels are set: false for a Prometheus of this cluster alone, which adds them only to what it sends away; true: only series that have them are asked for.
  shared: true

# -- How much is logged: debug, info, warning or error.
logLevel: info

gateway:
  # -- Replicas. It holds no state; two of them survive the loss of a node.
  replicas: 2
  # -- Requests and limits. A storm of alerts needs memory.
  resources:
    requests: {cpu: 50m, memory: 160Mi}
    limits: {memory: 512Mi}
  # -- Annotations of its ServiceAccount.
  serviceAccountAnnotations: {}
  service:
    # -- Type of the Service that Alertmanager posts to.
    type: ClusterIP
    # -- Port of that Service.
    port: 8080
    # -- Annotations of that Service.
    annotations: {}
  tls:
    # -- Existing Secret of type kubernetes.io/tls; the webhook is then served by HTTPS. Renewed certificates are read within a minute.
    secretName: ""
    certManager:
      # -- Let cert-manager make that Secret.
      enabled: false
      issuerRef:
        # -- Name of the issuer.
        name: ""
        # -- Issuer or ClusterIssuer.
        kind: ClusterIssuer

incidents:
  keep:
    # -- For how many days Incidents that have ended are kept; 0: for ever. A label incidentcommander.io/keep=true keeps one of them for good.
    days: 30
    # -- How many of them at most; 0: any number. One takes about 50 KiB in etcd.
    count: 2000

coordinator:
  # -- Replicas. One works, by a Lease; a second one takes over within 15 s when its node is lost.
  replicas: 1
  # -- Requests and limits.
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 384Mi}
  # -- Annotations of its ServiceAccount.
  serviceAccountAnnotations: {}

executor:
  # -- Replicas. One works, by a Lease; a second one takes over within 15 s when its node is lost.
  replicas: 1
  # -- Of kube-system, kube-public and kube-node-lease those in which a RemediationPolicy that names them literally may have anything written. Else admission refuses it, whatever a policy says; pods may be evicted everywhere, as draining a node does.
  systemNamespaces: []
  # -- Requests and limits.
  resources:
    requests: {cpu: 25m, memory: 128Mi}
    limits: {memory: 384Mi}
  # -- Annotations of its ServiceAccount.
  serviceAccountAnnotations: {}

agents:
  # -- Replicas of each of the six. One speaks, by a Lease. Four of six must agree, so that one lost agent stops nothing.
  replicas: 1
  # -- Requests and limits of each.
  resources:
    requests: {cpu: 25m, memory: 128Mi}
    limits: {memory: 384Mi}
  # -- Annotations of the ServiceAccounts of all six.
  serviceAccountAnnotations: {}
  # -- Of this agent alone: serviceAccountAnnotations beside the shared ones, resources in place of them.
  detection: {serviceAccountAnnotations: {}, resources: {}}
  # -- As detection.
  diagnosis: {serviceAccountAnnotations: {}, resources: {}}
  # -- As detection.
  prediction: {serviceAccountAnnotations: {}, resources: {}}
  # -- As detection.
  resolution: {serviceAccountAnnotations: {}, resources: {}}
  # -- As detection.
  communication: {serviceAccountAnnotations: {}, resources: {}}
  # -- As detection.
  verification: {serviceAccountAnnotations: {}, resources: {}}

allInOne:
  # -- Everything in one pod that impersonates the nine ServiceAccounts: for development only. It is one fault domain, and its votes prove nothing.
  enabled: false
  # -- Requests and limits.
  resources:
    requests: {cpu: 100m, memory: 192Mi}
    limits: {memory: 768Mi}

changes:
  # -- Let the agents detection and verification remember for a day what was changed in the cluster, and what it was before: up to 2.5 MiB each in ConfigMaps of the namespace.
  enabled: true
  # -- Remember others too, as plural.group, for example [certificates.cert-manager.io]. With secrets it is told who changed a Secret, and when. Those two agents get the right to list what is named here, and for Secrets Kubernetes knows none that leaves out their values.
  resources: []

notifications:
  # -- Where messages go, as NAME: {type: slack, ...}; docs/destinations.md has the types with examples. An option that ends in File may name a Secret, as urlFile: {name: chat, key: url}.
  destinations: {}
  # -- Who may decide by buttons in a chat, as [{user: ann@example.com, slack: T012/U034}]: the user is who that person is to the cluster. The coordinator may act in the name of all who are listed; docs/deciding.md has what follows from it.
  people: []
  # -- Where messages lead to, as NAME: address, for example Dashboard: https://grafana.example/d/1?var-ns={namespace}. {namespace}, {name}, {kind}, {target}, {alert} and {runbook} are those of the Incident.
  links: {}
  # -- Alertmanager from which silences are read, for example http://alertmanager-operated.monitoring:9093. If empty, silences do not pause paging.
  alertmanagerUrl: ""
  # -- JSON, or Slack for Slack-compatible incoming webhooks.
  format: JSON
  urlSecret:
    # -- Existing Secret with the address of a webhook that is told when a plan waits for approval or an Incident is for people; empty: nobody is told.
    name: ""
    # -- Key of that Secret.
    key: url
  tokenSecret:
    # -- Existing Secret with a bearer token for that webhook; empty: none is sent.
    name: ""
    # -- Key of that Secret.
    key: token

audit:
  # -- Where the record of what happened is kept outside of the cluster, as NAME: {type: postgresql, ...}, up to four; docs/audit.md has the types with examples. An option that ends in File may name a Secret.
  sinks: {}
  # -- Existing PersistentVolumeClaim for sinks of type file; mounted at /var/lib/incident-commander/audit.
  volumeClaim: ""

languageModels:
  # -- Language models that may tell people about ended Incidents, as NAME: {type: bedrock, ...}; docs/language-models.md has examples. Without one nothing is sent anywhere. An option that ends in File may name a Secret.
  models: {}
  # -- Who is asked, the first choice first, as explain: [NAME, NAME]; without it all of them, by their names. Tasks are explain, hypotheses, classify, summary, translate and, for embedding models alone, compare; one with [] is not asked.
  tasks: {}
  # -- Language of the team, as a tag such as de or pt-BR: the news of ended Incidents is translated.
  language: ""
  # -- What they may cost in an hour, a day and a month, as hour: {dollars: 1, tokens: 500000}, and the percent of it that are kept for Critical Incidents, as reserve: 20. Caps of a namespace: namespaces: {shop: {day: {dollars: 1}}}, where "*" is each other one.
  limits: {}
  # -- What reads all that goes to a model and comes back, as {type: bedrock, region: ...}; docs/language-models.md says more.
  guardrail: {}

keys:
  # -- How many days a new signing key counts. Rotate before: `incident-commander keys rotate ROLE`.
  validityDays: 365

# -- What may be done at all. The executor has no right to write for an action that is off, whatever a policy allows; nobody proposes it, and Incidents say which value would enable it. What is done where is up to RemediationPolicies: without one, nothing.
actions:
  CordonNode: true
  DeleteJob: true
  DeletePod: true
  DrainNode: true
  Escalate: true
  EvictPod: true
  ExpandVolume: true
  GitOpsProposal: true
  IsolatePod: true
  LimitTraffic: true
  PatchHPA: true
  RestartRollout: true
  # While it is on every agent may read ConfigMaps, since each looks for itself.
  RevertChange: true
  RollbackRollout: true
  RunJob: true
  ScaleWorkload: true
  SetEnv: true
  SetResources: true
  SuspendCronJob: true
  SuspendJob: true
  UncordonNode: true

runbooks:
  # -- Ship the built-in Runbooks as resources, so that a team sees them. Without them the same ones are used from the image, and Runbooks of your own may have their names.
  install: true

crds:
  # -- Bring the CRDs to this version before an upgrade. Without it an upgrade ends with an error while they differ. They are kept at uninstall either way.
  install: true

metrics:
  # -- Annotate the pods with prometheus.io/scrape, port and path.
  scrapeAnnotations: false
  serviceMonitor:
    # -- Make a ServiceMonitor (needs the Prometheus Operator).
    enabled: false
    # -- Labels by which your Prometheus selects ServiceMonitors, for example {release: kube-prometheus-stack}.
    additionalLabels: {}
    # -- Scrape interval; empty: that of Prometheus.
    interval: ""
    # -- With gateway.tls: key of that Secret with the CA (PEM) by which Prometheus knows the certificate, which must name gateway.NAMESPACE. cert-manager writes ca.crt; empty: the CAs that Prometheus trusts anyway.
    gatewayCaKey: ca.crt

grafanaDashboard:
  # -- Three dashboards (executive, transparency, operations) as ConfigMaps that Grafana's sidecar picks up.
  enabled: false
  # -- Namespace of the ConfigMaps; empty: that of the release.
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
    # -- Make GrafanaDashboards too (needs the Grafana Operator).
    enabled: false
    # -- Labels by which the Grafana is selected that is to show them.
    matchLabels: {dashboards: grafana}

prometheusRule:
  # -- Make a PrometheusRule with alerts on Incident Commander itself (needs the Prometheus Operator).
  enabled: false
  # -- Labels by which your Prometheus selects PrometheusRules, for example {release: kube-prometheus-stack}.
  additionalLabels: {}
  # -- Where the pages of docs/runbooks/alerts are published, put before the name of each in runbook_url; empty: the path in the repository.
  runbookBaseUrl: ""
  workloads:
    # -- Make a PrometheusRule with alerts for what can be diagnosed, beside the rules that you have.
    enabled: false

networkPolicies:
  # -- Let pods reach only what they need, and be reached only where they listen.
  enabled: true
  # -- Who may post alerts, as a list of NetworkPolicyPeers; empty: everybody in the cluster.
  alertsFrom: []
  # -- Who may read metrics, as a list of NetworkPolicyPeers; empty: everybody in the cluster.
  metricsFrom: []
  # -- Ports of the API server, before and behind its Service.
  apiServerPorts: [443, 6443, 8443]
  # -- Where Prometheus is, as a list of NetworkPolicyPeers; empty: anywhere.
  prometheusTo: []
  # -- Ports of Prometheus, beside the one of prometheus.url.
  prometheusPorts: [9090]
  prometheusIngress:
    # -- Namespace of a Prometheus that lets only chosen pods reach it, as that of kube-prometheus does (monitoring): a policy is added there that lets ours in. Empty: none.
    namespace: ""
    # -- Labels of its pods.
    podLabels: {app.kubernetes.io/name: prometheus}
  # -- Where the destinations of notifications are, as a list of NetworkPolicyPeers; empty: anywhere.
  notificationsTo: []
  # -- Ports of these destinations, whose addresses are in Secrets: name those in them.
  notificationPorts: [443]
  # -- Where language models are, as a list of NetworkPolicyPeers; empty: anywhere.
  languageModelsTo: []
  # -- Ports of these models.
  languageModelPorts: [443]
  # -- Where the sinks of audit events are, as a list of NetworkPolicyPeers; empty: anywhere.
  auditTo: []
  # -- Ports of these sinks.
  auditPorts: [443, 5432]
  # -- More egress rules for all pods.
  extraEgress: []

podDisruptionBudgets:
  # -- Let a drain take one voter at a time, and never the last replica of what has several.
  enabled: true

# -- Node labels that pods need.
nodeSelector: {}
# -- Taints that pods tolerate.
tolerations: []
# -- Affinity of pods. Spreading over zones and nodes is set anyway.
affinity: {}
# -- Priority class: what mends a cluster should be evicted last.
priorityClassName: ""
# -- Annotations of all pods.
podAnnotations: {}
# -- Labels of all pods, beside the chart's own.
podLabels: {}
# -- More environment variables of all containers, by name, beside those that other values set.
extraEnv: {}
