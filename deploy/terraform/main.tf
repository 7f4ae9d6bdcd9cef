terraform {
  required_version = ">= 1.9"
  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.46"
    }
  }
}

data "aws_caller_identity" "current" {}
data "aws_partition" "current" {}
data "aws_region" "current" {}

locals {
  account   = data.aws_caller_identity.current.account_id
  partition = data.aws_partition.current.partition
  region    = data.aws_region.current.region
  regions   = merge({ primary = local.region }, var.replica_region == null ? {} : { replica = var.replica_region })
  key_arns  = { for site in keys(local.regions) : site => var.kms == null ? null : aws_kms_key.this[site].arn }
}

# The default key policy delegates access to IAM.
resource "aws_kms_key" "this" {
  for_each = var.kms == null ? {} : local.regions

  region                  = each.value
  description             = "${var.name}: audit log and notifications"
  enable_key_rotation     = true
  deletion_window_in_days = var.kms.deletion_window_days
  tags                    = var.tags
}

resource "aws_kms_alias" "this" {
  for_each = aws_kms_key.this

  region        = each.value.region
  name          = "alias/${var.name}"
  target_key_id = each.value.key_id
}
