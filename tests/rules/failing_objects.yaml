# Input of test_stock_alerts.py. APP stands for an application's name.
# alerts  pattern for the names of the alerts about the object; the first match applies
# chart   the chart's alerts that these series fire
# series  METRIC [LABEL=VALUE ...] VALUE[,CHANGE_PER_MINUTE]
- alerts: Deployment
  kind: Deployment
  labels: {deployment: APP}
  chart: [DeploymentReplicasMissing, DeploymentRolloutStuck]
  series:
    - kube_deployment_metadata_generation 2
    - kube_deployment_status_observed_generation 1
    - kube_deployment_spec_replicas 3
    - kube_deployment_status_replicas_available 0
    - kube_deployment_status_replicas_updated 1
    - kube_deployment_status_condition condition=Progressing status=false 1
- alerts: StatefulSet
  kind: StatefulSet
  labels: {statefulset: APP}
  chart: [StatefulSetReplicasMissing]
  series:
    - kube_statefulset_metadata_generation 2
    - kube_statefulset_status_observed_generation 1
    - kube_statefulset_replicas 3
    - kube_statefulset_status_replicas_ready 2
    - kube_statefulset_status_replicas_updated 1
    - kube_statefulset_status_current_revision revision=a 1
    - kube_statefulset_status_update_revision revision=b 1
- alerts: DaemonSet
  kind: DaemonSet
  labels: {daemonset: APP}
  chart: [DaemonSetPodsMissing]
  series:
    - kube_daemonset_status_desired_number_scheduled 3
    - kube_daemonset_status_current_number_scheduled 2
    - kube_daemonset_status_updated_number_scheduled 1
    - kube_daemonset_status_number_available 1
    - kube_daemonset_status_number_misscheduled 1
- alerts: Job
  kind: Job
  labels: {job_name: APP}
  chart: [JobFailed]
  series:
    - kube_job_failed condition=true 1
    - kube_job_status_active 1
    - kube_job_status_start_time 1
- alerts: MaxedOut
  kind: HorizontalPodAutoscaler
  labels: {horizontalpodautoscaler: APP-full}
  chart: [HorizontalPodAutoscalerMaxedOut]
  series:
    - kube_horizontalpodautoscaler_spec_min_replicas 1
    - kube_horizontalpodautoscaler_spec_max_replicas 5
    - kube_horizontalpodautoscaler_status_current_replicas 5
    - kube_horizontalpodautoscaler_status_condition condition=ScalingLimited status=true 1
- alerts: Hpa
  kind: HorizontalPodAutoscaler
  labels: {horizontalpodautoscaler: APP}
  chart: []
  series:
    - kube_horizontalpodautoscaler_spec_min_replicas 1
    - kube_horizontalpodautoscaler_spec_max_replicas 5
    - kube_horizontalpodautoscaler_status_current_replicas 2
    - kube_horizontalpodautoscaler_status_desired_replicas 4
- alerts: Pdb|DisruptionBudget
  kind: PodDisruptionBudget
  labels: {poddisruptionbudget: APP}
  chart: [PodDisruptionBudgetBlocks]
  series:
    - kube_poddisruptionbudget_status_desired_healthy 2
    - kube_poddisruptionbudget_status_current_healthy 1
    - kube_poddisruptionbudget_status_expected_pods 3
    - kube_poddisruptionbudget_status_pod_disruptions_allowed 0
- alerts: Quota
  kind: null # the whole namespace is diagnosed
  labels: {resourcequota: APP}
  chart: [ResourceQuotaUsedUp]
  series:
    - kube_resourcequota resource=pods type=hard 20
    - kube_resourcequota resource=pods type=used 19
    - kube_resourcequota resource=services type=hard 20
    - kube_resourcequota resource=services type=used 20
    - kube_resourcequota resource=secrets type=hard 20
    - kube_resourcequota resource=secrets type=used 21
- alerts: PersistentVolume
  kind: PersistentVolumeClaim
  labels: {persistentvolumeclaim: APP}
  chart: [PersistentVolumeFull]
  series:
    - kubelet_volume_stats_capacity_bytes 1000
    - kubelet_volume_stats_available_bytes 10,-1
    - kubelet_volume_stats_used_bytes 990,1
    - kubelet_volume_stats_inodes 1000
    - kubelet_volume_stats_inodes_free 10,-1
    - kubelet_volume_stats_inodes_used 990,1
- alerts: Pod|Container|CPUThrottling
  kind: Pod
  labels: {pod: APP-6d4b75cb6d-k8k8k}
  chart: [ContainerCrashLooping, ContainerImagePullFailing, ContainerCPUThrottled, PodNotReady]
  series:
    - kube_pod_container_status_waiting_reason container=APP reason=CrashLoopBackOff 1
    - kube_pod_container_status_waiting_reason container=proxy reason=ImagePullBackOff 1
    - kube_pod_owner owner_kind=ReplicaSet 1
    - kube_pod_status_phase phase=Running 1
    - kube_pod_status_ready condition=true 0
    - kube_pod_status_ready condition=false 1
    - container_cpu_cfs_periods_total container=APP 9000,600
    - container_cpu_cfs_throttled_periods_total container=APP 9000,500
