# EKS overlay (-f production.yaml -f eks.yaml). AWS is optional; use this file for integrations such as an image in ECR or
# Amazon Managed Prometheus. deploy/terraform creates the AWS resources and their values.
#
# EKS Pod Identity needs no annotation: associate a role with the ServiceAccount, for example
#     aws eks create-pod-identity-association --cluster-name CLUSTER --namespace incident-commander \
#       --service-account coordinator --role-arn arn:aws:iam::111122223333:role/incident-commander
# IRSA requires an annotation. Set it only on the ServiceAccounts that need a role:
image:
  repository: 111122223333.dkr.ecr.eu-central-1.amazonaws.com/incident-commander
imagePullSecrets: []
# The coordinator calls Bedrock, SNS, SES and the audit sinks; see docs/reference/aws.md. When one of
# these is configured, its NetworkPolicy also allows the EKS Pod Identity agent.
coordinator:
  serviceAccountAnnotations:
    eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/incident-commander
