# Chart values to add to those of the preset auto. The investigator also needs languageModels.models.

# (a) Record Traefik's custom resources in the change journal. Apply crds.yaml first.
changes:
  resources: [ingressroutes.traefik.io, middlewares.traefik.io]

# (b) Let the investigator read shared objects and propose fixes.
investigator:
  enabled: true
  proposeFixes: true
  readSharedObjects: true

# (c) Enable custom fixes. A preset enables only its own actions. The namespace's RemediationPolicy must also list RunJob.
actions:
  RunJob: true
