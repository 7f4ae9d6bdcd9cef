"""Pure helpers that read Kubernetes objects: fields, pods, owners and revisions."""
