resource "aws_kinesis_stream" "audit" {
  count = var.kinesis == null ? 0 : 1

  name             = var.name
  shard_count      = var.kinesis.shards
  retention_period = var.kinesis.retention_hours
  encryption_type  = "KMS"
  kms_key_id       = coalesce(local.key_arns.primary, "alias/aws/kinesis")
  tags             = var.tags
}

resource "aws_sns_topic" "notifications" {
  count = var.sns == null ? 0 : 1

  name              = var.sns.fifo ? "${var.name}.fifo" : var.name
  fifo_topic        = var.sns.fifo
  kms_master_key_id = coalesce(local.key_arns.primary, "alias/aws/sns")
  tags              = var.tags
}
