"""Make an Incident Critical once severe harm is measured.

``spec.severity`` stays as it is, so the same RemediationPolicies apply and no plan or approval becomes outdated.
"""
