"""Make an Incident Critical once severe harm is measured, if a policy sets ``escalateSevereHarm``.

``spec.severity`` stays as it is, so the same RemediationPolicies apply and no plan or approval becomes outdated.
"""
