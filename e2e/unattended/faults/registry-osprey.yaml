title: The storage root no longer matches the volume's mount path
app: registry
group: harmful
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [rootdirectory]
inject: |
  upgrade registry --set configData.storage.filesystem.rootdirectory=/data/registry
recovery: {fix: helm rollback registry}
