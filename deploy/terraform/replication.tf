locals {
  replicate_bucket = var.s3 != null && var.replica_region != null
  replication_rule = "audit"
}

resource "aws_iam_role" "replication" {
  count = local.replicate_bucket ? 1 : 0

  name = "${var.name}-replication"
  tags = var.tags
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "s3.amazonaws.com" } }]
  })
}

resource "aws_iam_role_policy" "replication" {
  count = local.replicate_bucket ? 1 : 0

  name = "replication"
  role = aws_iam_role.replication[0].id
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = concat([
      {
        Effect   = "Allow"
        Action   = ["s3:GetReplicationConfiguration", "s3:ListBucket"]
        Resource = aws_s3_bucket.audit["primary"].arn
      },
      {
        Effect = "Allow"
        Action = [
          "s3:GetObjectLegalHold", "s3:GetObjectRetention", "s3:GetObjectVersionAcl",
          "s3:GetObjectVersionForReplication", "s3:GetObjectVersionTagging",
        ]
        Resource = "${aws_s3_bucket.audit["primary"].arn}/${local.audit_prefix}*"
      },
      {
        Effect   = "Allow"
        Action   = ["s3:ReplicateObject", "s3:ReplicateTags"]
        Resource = "${aws_s3_bucket.audit["replica"].arn}/${local.audit_prefix}*"
      },
      ], [for site, key in aws_kms_key.this : {
        Effect    = "Allow"
        Action    = site == "primary" ? ["kms:Decrypt"] : ["kms:Decrypt", "kms:Encrypt", "kms:GenerateDataKey"]
        Resource  = key.arn
        Condition = { StringEquals = { "kms:ViaService" = "s3.${key.region}.amazonaws.com" } }
    }])
  })
}

resource "aws_s3_bucket_replication_configuration" "audit" {
  count      = local.replicate_bucket ? 1 : 0
  depends_on = [aws_iam_role_policy.replication, aws_s3_bucket_object_lock_configuration.audit]

  bucket = aws_s3_bucket.audit["primary"].id
  role   = aws_iam_role.replication[0].arn

  rule {
    id     = local.replication_rule
    status = "Enabled"
    filter {
      prefix = local.audit_prefix
    }
    delete_marker_replication {
      status = "Disabled"
    }

    dynamic "source_selection_criteria" {
      for_each = var.kms[*]
      content {
        sse_kms_encrypted_objects {
          status = "Enabled"
        }
      }
    }

    destination {
      bucket = aws_s3_bucket.audit["replica"].arn
      metrics {
        status = "Enabled"
      }
      dynamic "encryption_configuration" {
        for_each = var.kms[*]
        content {
          replica_kms_key_id = local.key_arns.replica
        }
      }
    }
  }
}
