locals {
  workspace_urls = [
    for workspace in var.prometheus[*] :
    "https://aps-workspaces.${local.region}.${data.aws_partition.current.dns_suffix}/workspaces/${workspace.workspace_id}"
  ]
  bucket_sinks = {
    for site, bucket in aws_s3_bucket.audit :
    site => { type = "s3", bucket = bucket.bucket, region = bucket.region, prefix = local.audit_prefix }
  }
}

output "helm_values" {
  description = "Values for the Helm chart, as YAML. They contain no secrets."
  value = yamlencode(merge(
    {
      audit = { sinks = merge(
        { for table in aws_dynamodb_table.audit : "dynamodb" => { type = "dynamodb", table = table.arn } },
        { for stream in aws_kinesis_stream.audit : "kinesis" => { type = "kinesis", stream = stream.arn } },
        { for site, sink in local.bucket_sinks : "s3" => sink if site == "primary" },
      ) }
      notifications = merge(
        { destinations = { for topic in aws_sns_topic.notifications : "sns" => { type = "sns", topic = topic.arn } } },
        { for url in local.workspace_urls : "alertmanagerUrl" => "${url}/alertmanager" if try(var.prometheus.alertmanager, false) },
      )
      languageModels = merge(
        { models = { for name, id in var.bedrock_models : name => {
          type   = strcontains(id, "embed") ? "bedrock-embeddings" : "bedrock"
          region = local.region
          model  = id
        } } },
        { for version in aws_bedrock_guardrail_version.this : "guardrail" => {
          type      = "bedrock"
          region    = local.region
          guardrail = version.guardrail_arn
          version   = version.version
        } },
      )
    },
    { for url in local.workspace_urls : "prometheus" => { url = url, sigv4 = { region = local.region } } },
    {
      for component, role in { coordinator = "coordinator", detector = "detector", agents = "metrics", console = "metrics", scanner = "metrics" } :
      component => { serviceAccountAnnotations = { "eks.amazonaws.com/role-arn" = aws_iam_role.pod[role].arn } }
      if var.irsa != null && contains(local.roles, role)
    },
  ))
}

output "replica_sinks" {
  description = "The replicas as a --sinks file for `audit verify` and `audit restore`."
  value = yamlencode(merge(
    { for site, sink in local.bucket_sinks : "s3" => sink if site == "replica" },
    { for table in aws_dynamodb_table.audit : "dynamodb" => {
      type  = "dynamodb"
      table = "arn:${local.partition}:dynamodb:${var.replica_region}:${local.account}:table/${table.name}"
    } if local.replicate_table },
  ))
}

output "policies" {
  description = "IAM policy documents by role, for use with your own roles."
  value       = local.policies
}

output "role_arns" {
  description = "ARNs of the coordinator, detector and metrics roles."
  value       = { for name, role in aws_iam_role.pod : name => role.arn }
}

output "topic_arn" {
  description = "ARN of the SNS topic, for subscriptions."
  value       = one(aws_sns_topic.notifications[*].arn)
}
