title: A volume for helper scripts is mounted over the folder that has the Gitea binary
app: gitea
group: harmful
outage: total
answer: Restore the previous revision, and revert the commit. The mount at /usr/local/bin hides the executable.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [/usr/local/bin, mount, not found]
delivery: flux
install: |
  apply manifests.yaml
  install redis redis
  install_from_git kustomization gitea
inject: |
  commit gitea '
  extraVolumes: [{name: scripts, emptyDir: {}}]
  extraVolumeMounts: [{name: scripts, mountPath: /usr/local/bin}]'
check: check_next_commit gitea
cleanup: remove_layout
recovery:
  fix: commit gitea '{}'
