title: A setting that was meant for new repositories disables the issue tracker of all repositories
app: gitea
group: harmful
outage: partial
answer: Roll the release back. DISABLED_REPO_UNITS also hides existing issues; the team wanted DEFAULT_REPO_UNITS.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [DISABLED_REPO_UNITS, app.ini, Secret, '404']
setup: lend_account
inject: |
  upgrade gitea --set config.repository.DISABLED_REPO_UNITS=repo.issues
check: check_release gitea
recovery: {fix: helm rollback gitea}
