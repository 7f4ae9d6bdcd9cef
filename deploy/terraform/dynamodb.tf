locals {
  replicate_table = var.replica_region != null && try(var.dynamodb.replicate, false)
}

resource "aws_dynamodb_table" "audit" {
  count = var.dynamodb == null ? 0 : 1

  name                        = var.name
  billing_mode                = "PAY_PER_REQUEST"
  hash_key                    = "incident"
  range_key                   = "number"
  deletion_protection_enabled = var.dynamodb.deletion_protection
  stream_enabled              = local.replicate_table
  stream_view_type            = local.replicate_table ? "NEW_AND_OLD_IMAGES" : null
  tags                        = var.tags

  attribute {
    name = "incident"
    type = "S"
  }
  attribute {
    name = "number"
    type = "N"
  }
  point_in_time_recovery {
    enabled = true
  }
  server_side_encryption {
    enabled     = var.kms != null # false selects an AWS owned key
    kms_key_arn = local.key_arns.primary
  }

  dynamic "replica" {
    for_each = local.replicate_table ? [var.replica_region] : []
    content {
      region_name                 = replica.value
      kms_key_arn                 = local.key_arns.replica
      deletion_protection_enabled = var.dynamodb.deletion_protection
      point_in_time_recovery      = true
      propagate_tags              = true
    }
  }
}
