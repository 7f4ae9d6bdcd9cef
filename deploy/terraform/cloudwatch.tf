locals {
  # Each source has counters of normal traffic, and of failures, which get an alarm.
  metric_sources = merge(
    { for table in aws_dynamodb_table.audit : "dynamodb" => {
      namespace  = "AWS/DynamoDB"
      dimensions = { TableName = table.name }
      traffic    = ["ConsumedWriteCapacityUnits"]
      failures   = ["WriteThrottleEvents"]
    } },
    { for table in aws_dynamodb_table.audit : "dynamodb-writes" => {
      namespace  = "AWS/DynamoDB"
      dimensions = { TableName = table.name, Operation = "PutItem" }
      traffic    = []
      failures   = ["SystemErrors"]
    } },
    { for metric in aws_s3_bucket_metric.audit : "s3" => {
      namespace  = "AWS/S3"
      dimensions = { BucketName = metric.bucket, FilterId = metric.name }
      traffic    = ["PutRequests"]
      failures   = ["5xxErrors"]
    } },
    { for replication in aws_s3_bucket_replication_configuration.audit : "s3-replication" => {
      namespace = "AWS/S3"
      dimensions = {
        SourceBucket      = replication.bucket
        DestinationBucket = aws_s3_bucket.audit["replica"].bucket
        RuleId            = local.replication_rule
      }
      traffic  = []
      failures = ["OperationsFailedReplication"]
    } },
    { for stream in aws_kinesis_stream.audit : "kinesis" => {
      namespace  = "AWS/Kinesis"
      dimensions = { StreamName = stream.name }
      traffic    = ["IncomingRecords"]
      failures   = ["WriteProvisionedThroughputExceeded"]
    } },
    { for topic in aws_sns_topic.notifications : "sns" => {
      namespace  = "AWS/SNS"
      dimensions = { TopicName = topic.name }
      traffic    = ["NumberOfMessagesPublished"]
      failures   = ["NumberOfNotificationsFailed"]
    } },
    { for name, id in var.bedrock_models : "bedrock-${name}" => {
      namespace  = "AWS/Bedrock"
      dimensions = { ModelId = id }
      traffic    = ["Invocations"]
      failures   = ["InvocationServerErrors", "InvocationThrottles"]
    } },
  )
}

resource "aws_s3_bucket_metric" "audit" {
  count = var.s3 != null && (var.alarms != null || var.dashboard) ? 1 : 0

  bucket = aws_s3_bucket.audit["primary"].id
  name   = "audit"
}

# There is no traffic between Incidents, so missing data is normal. The replication alarm keeps its state, as the S3 User
# Guide advises.
resource "aws_cloudwatch_metric_alarm" "failures" {
  for_each = merge([
    for name, source in local.metric_sources :
    { for metric in source.failures : "${name}-${metric}" => merge(source, { metric = metric }) } if var.alarms != null
  ]...)

  alarm_name          = "${var.name}-${each.key}"
  alarm_description   = "${each.value.namespace} reports ${each.value.metric} for a resource that Incident Commander uses."
  namespace           = each.value.namespace
  metric_name         = each.value.metric
  dimensions          = each.value.dimensions
  statistic           = "Sum"
  period              = 300
  evaluation_periods  = 1
  comparison_operator = "GreaterThanThreshold"
  threshold           = 0
  treat_missing_data  = each.value.metric == "OperationsFailedReplication" ? "ignore" : "notBreaching"
  alarm_actions       = var.alarms.actions
  ok_actions          = var.alarms.actions
  tags                = var.tags
}

resource "aws_cloudwatch_dashboard" "this" {
  count = var.dashboard ? 1 : 0

  dashboard_name = var.name
  dashboard_body = jsonencode({
    widgets = [for name, source in local.metric_sources : {
      type   = "metric"
      width  = 12
      height = 6
      properties = {
        title  = name
        region = local.region
        stat   = "Sum"
        period = 300
        metrics = [
          for metric in concat(source.traffic, source.failures) :
          flatten([source.namespace, metric, [for key, value in source.dimensions : [key, value]]])
        ]
      }
    }]
  })
}
