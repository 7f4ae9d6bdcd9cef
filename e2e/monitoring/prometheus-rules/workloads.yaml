# The alerts of kubernetes-mixin (and of "awesome prometheus alerts" for memory), with `for` and look-back in seconds
# instead of minutes to keep scenarios short. Names and expressions are otherwise unchanged.
groups:
  - name: kubernetes-apps
    interval: 3s
    rules:
      - alert: KubePodCrashLooping
        expr: |
          max by (namespace, pod, container) (
            max_over_time(kube_pod_container_status_waiting_reason{reason="CrashLoopBackOff"}[12s])
          ) >= 1
        for: 6s
        labels: {severity: warning}
        annotations:
          summary: Pod is crash looping.
          description: >-
            Container {{ $labels.container }} of pod {{ $labels.namespace }}/{{ $labels.pod }} is in waiting state
            (reason "CrashLoopBackOff").
      - alert: KubeContainerWaiting
        # Drops the `reason` label, which alternates between ErrImagePull and ImagePullBackOff. Starting containers
        # are excluded: on a busy machine they wait longer than `for`.
        expr: |
          max by (namespace, pod, container) (
            kube_pod_container_status_waiting_reason{reason!~"CrashLoopBackOff|ContainerCreating|PodInitializing"}
          ) > 0
        for: 9s
        labels: {severity: warning}
        annotations:
          summary: Pod container waiting longer than 9 seconds.
          description: >-
            Container {{ $labels.container }} of pod {{ $labels.namespace }}/{{ $labels.pod }} has been in waiting state
            for longer than 9 seconds.
      - alert: KubeDeploymentReplicasMismatch
        expr: |
          (kube_deployment_spec_replicas > kube_deployment_status_replicas_available)
          and (changes(kube_deployment_status_replicas_updated[15s]) == 0)
        for: 25s
        labels: {severity: warning}
        annotations:
          summary: Deployment has not matched the expected number of replicas.
          description: >-
            Deployment {{ $labels.namespace }}/{{ $labels.deployment }} has not matched the expected number of replicas
            for longer than 25 seconds.
      - alert: KubeDeploymentRolloutStuck
        expr: kube_deployment_status_condition{condition="Progressing", status="false"} != 0
        for: 9s
        labels: {severity: warning}
        annotations:
          summary: Deployment rollout is not progressing.
          description: Rollout of deployment {{ $labels.namespace }}/{{ $labels.deployment }} is not progressing.
      - alert: DeploymentCreatesNoPods
        expr: max by (namespace, deployment) (kube_deployment_status_condition{condition="ReplicaFailure", status="true"}) == 1
        for: 9s
        labels:
          severity: critical
        annotations:
          summary: The API server refuses the pods of Deployment {{ $labels.namespace }}/{{ $labels.deployment }}.
      - alert: KubePodNotReady
        expr: |
          sum by (namespace, pod) (
            max by (namespace, pod) (kube_pod_status_phase{phase=~"Pending|Unknown"})
            * on (namespace, pod) group_left (owner_kind) max by (namespace, pod, owner_kind) (
              kube_pod_owner{owner_kind!="Job"}
            )
          ) > 0
          unless on (namespace, pod) kube_pod_container_status_waiting_reason > 0
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: Pod has been in a non-ready state for more than 15 seconds.
          description: Pod {{ $labels.namespace }}/{{ $labels.pod }} has been in a non-ready state for longer than 15 seconds.
      - alert: KubeJobFailed
        expr: kube_job_failed > 0
        for: 3s
        labels: {severity: warning}
        annotations:
          summary: Job failed to complete.
          description: Job {{ $labels.namespace }}/{{ $labels.job_name }} failed to complete.
      - alert: KubeHpaMaxedOut
        expr: |
          kube_horizontalpodautoscaler_status_current_replicas
          == kube_horizontalpodautoscaler_spec_max_replicas
          and kube_horizontalpodautoscaler_spec_max_replicas > kube_horizontalpodautoscaler_spec_min_replicas
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: HPA is running at max replicas.
          description: >-
            HPA {{ $labels.namespace }}/{{ $labels.horizontalpodautoscaler }} has been running at max replicas for longer
            than 20 seconds.
      - alert: CPUThrottlingHigh
        expr: |
          sum by (namespace, pod, container) (increase(container_cpu_cfs_throttled_periods_total{container!=""}[20s]))
          / sum by (namespace, pod, container) (increase(container_cpu_cfs_periods_total{container!=""}[20s]))
          > 0.5
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: Processes experience elevated CPU throttling.
          description: >-
            {{ $value | humanizePercentage }} throttling of CPU in namespace {{ $labels.namespace }} for container
            {{ $labels.container }} in pod {{ $labels.pod }}.
      - alert: CronJobFailing
        expr: |
          count by (namespace, cronjob) (
            label_replace(kube_job_owner{owner_kind="CronJob"}, "cronjob", "$1", "owner_name", "(.+)")
            and on (namespace, job_name) kube_job_failed{condition="true"} > 0
          ) >= 2
        for: 3s
        labels: {severity: warning}
        annotations:
          summary: Jobs of a CronJob fail again and again.
          description: >-
            {{ $value }} jobs of CronJob {{ $labels.namespace }}/{{ $labels.cronjob }} have failed and are still there.
      - alert: KubePersistentVolumeFillingUp
        expr: |
          kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes < 0.05
          and kubelet_volume_stats_used_bytes > 0
        for: 6s
        labels: {severity: critical}
        annotations:
          summary: PersistentVolume is filling up.
          description: >-
            The PersistentVolume claimed by {{ $labels.persistentvolumeclaim }} in namespace {{ $labels.namespace }} is only
            {{ $value | humanizePercentage }} free.
      - alert: ApplicationUnhealthy
        # Uses the application's own metric, so that a scenario can interrupt scraping without affecting others.
        expr: max by (namespace, pod) (application_healthy) == 0
        for: 9s
        labels: {severity: critical}
        annotations:
          summary: Pod {{ $labels.namespace }}/{{ $labels.pod }} reports that it is unhealthy.
      - alert: BacklogGrows
        expr: sum by (namespace) (kube_deployment_status_replicas_available{deployment=~"backlog.*"}) > 0
        labels: {severity: warning}
        annotations:
          summary: The backlog grows.
      - alert: WebIsWrong
        # A deliberate false positive: the expression is unrelated to the workload that it names.
        expr: |
          label_replace(kube_configmap_info{configmap="wrong-alert"}, "deployment", "web", "", "")
        labels: {severity: critical}
        annotations:
          summary: Web does not answer.
          description: Deployment {{ $labels.namespace }}/{{ $labels.deployment }} does not answer.

  - name: kubernetes-nodes
    interval: 3s
    rules:
      - alert: KubeNodeNotReady
        expr: kube_node_status_condition{condition="Ready", status="true"} == 0
        for: 6s
        labels: {severity: warning}
        annotations:
          summary: Node is not ready.
          description: Node {{ $labels.node }} has not been ready for more than 6 seconds.
      - alert: KubeNodePressure
        expr: |
          kube_node_status_condition{condition=~"MemoryPressure|DiskPressure|PIDPressure", status="true"} == 1
          and on (node) kube_node_spec_unschedulable == 0
        for: 6s
        labels: {severity: info}
        annotations:
          summary: Node has an active condition.
          description: Node {{ $labels.node }} has active condition {{ $labels.condition }}.
      - alert: NodeCordoned
        # The chart's alert with a shorter `for`.
        expr: |
          max by (node) (kube_node_spec_unschedulable) == 1
          and on (node) kube_node_status_condition{condition="Ready", status="true"} == 1
          unless on (node) kube_node_status_condition{condition=~".*Pressure", status="true"} == 1
        for: 9s
        labels: {severity: info}
        annotations:
          summary: Node takes no new pods.
          description: Node {{ $labels.node }} has been cordoned for 9 seconds, and is healthy.

  - name: container-memory
    interval: 3s
    rules:
      - alert: ContainerOOMKilled
        expr: |
          (
            kube_pod_container_status_restarts_total
            - (kube_pod_container_status_restarts_total offset 2m or kube_pod_container_status_restarts_total * 0)
            >= 1
          )
          and on (namespace, pod, container)
          kube_pod_container_status_last_terminated_reason{reason="OOMKilled"} == 1
        labels: {severity: warning}
        annotations:
          summary: Container was killed for using more memory than its limit.
          description: >-
            Container {{ $labels.container }} of pod {{ $labels.namespace }}/{{ $labels.pod }} was OOM killed
            {{ $value }} times within 2 minutes.
      - alert: ContainerMemoryNearLimit
        expr: |
          max by (namespace, pod, container) (container_memory_working_set_bytes{container!=""})
          / on (namespace, pod, container)
          max by (namespace, pod, container) (kube_pod_container_resource_limits{resource="memory"})
          > 0.9
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: Container uses more than 90% of its memory limit.
          description: >-
            Container {{ $labels.container }} of pod {{ $labels.namespace }}/{{ $labels.pod }} uses
            {{ $value | humanizePercentage }} of its memory limit.
