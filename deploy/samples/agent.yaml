# A voter. The installer creates one per agent; the private key stays in a Secret that only that agent mounts. Agents are
# the only source of voter identities, so permission to write them controls who votes.
apiVersion: incidentcommander.io/v1alpha1
kind: Agent
metadata:
  name: sample # also the name of its annotations: incidentcommander.io/sample-vote
spec:
  role: diagnosis
  serviceAccount: agent-sample # in the operator's namespace; always agent-NAME
  publicKeys:
    # The test key from RFC 8032 (test 1). Its private key is public, so it is listed as expired. Generate your own with
    # incident-commander keygen diagnosis. keyId is the SHA-256 of the raw key. During rotation, two keys are listed with
    # overlapping validity.
    - keyId: 21fe31dfa154a261626bf854046fd2271b7bed4b6abe45aa58877ef47f9721b9
      publicKey: d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a
      notBefore: "2025-01-01T00:00:00Z"
      notAfter: "2026-01-01T00:00:00Z"
