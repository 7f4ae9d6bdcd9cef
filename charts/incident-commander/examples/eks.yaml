# On EKS, beside production.yaml (-f production.yaml -f eks.yaml). Nothing of it needs AWS; this is for what does, such as
# an image in ECR or Amazon Managed Prometheus behind a proxy.
#
# EKS Pod Identity needs no annotation: associate a role with the ServiceAccount, for example
#     aws eks create-pod-identity-association --cluster-name CLUSTER --namespace incident-commander \
#       --service-account coordinator --role-arn arn:aws:iam::111122223333:role/incident-commander
# IRSA does, on the identities that need a role and on no others:
image:
  repository: 111122223333.dkr.ecr.eu-central-1.amazonaws.com/incident-commander
imagePullSecrets: []
# The coordinator is the only component that calls AWS (Bedrock, SNS, SES, audit sinks); see docs/aws.md. When one of
# these is configured, its NetworkPolicy also allows the EKS Pod Identity agent.
coordinator:
  serviceAccountAnnotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/incident-commander
