"""Loading of any folder, archive or stream of Kubernetes objects and logs as a bundle."""
