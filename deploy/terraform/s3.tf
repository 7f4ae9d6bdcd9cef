locals {
  bucket_regions = var.s3 == null ? {} : local.regions
  audit_prefix   = "incidents/"
}

resource "aws_s3_bucket" "audit" {
  for_each = local.bucket_regions

  region              = each.value
  bucket              = "${var.name}-${local.account}-${each.value}"
  object_lock_enabled = true
  tags                = var.tags
}

resource "aws_s3_bucket_versioning" "audit" {
  for_each = local.bucket_regions

  region = each.value
  bucket = aws_s3_bucket.audit[each.key].id
  versioning_configuration {
    status = "Enabled"
  }
}

# The bucket sets the retention, so the operator needs no permission to change it.
resource "aws_s3_bucket_object_lock_configuration" "audit" {
  for_each = local.bucket_regions

  region = each.value
  bucket = aws_s3_bucket_versioning.audit[each.key].bucket
  rule {
    default_retention {
      mode = var.s3.lock_mode
      days = var.s3.lock_days
    }
  }
}

resource "aws_s3_bucket_server_side_encryption_configuration" "audit" {
  for_each = local.bucket_regions

  region = each.value
  bucket = aws_s3_bucket.audit[each.key].id
  rule {
    bucket_key_enabled = var.kms != null
    apply_server_side_encryption_by_default {
      sse_algorithm     = var.kms == null ? "AES256" : "aws:kms"
      kms_master_key_id = local.key_arns[each.key]
    }
  }
}

resource "aws_s3_bucket_public_access_block" "audit" {
  for_each = local.bucket_regions

  region                  = each.value
  bucket                  = aws_s3_bucket.audit[each.key].id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

# Object Lock protects versions, but a delete marker or a newer version would still hide an event.
resource "aws_s3_bucket_policy" "audit" {
  for_each = local.bucket_regions

  region = each.value
  bucket = aws_s3_bucket_public_access_block.audit[each.key].bucket
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [for statement in [
      {
        Sid       = "RequireTls"
        Action    = "s3:*"
        Resource  = [aws_s3_bucket.audit[each.key].arn, "${aws_s3_bucket.audit[each.key].arn}/*"]
        Condition = { Bool = { "aws:SecureTransport" = "false", "aws:PrincipalIsAWSService" = "false" } }
      },
      {
        Sid      = "DenyDeleteMarkers"
        Action   = "s3:DeleteObject"
        Resource = "${aws_s3_bucket.audit[each.key].arn}/*"
      },
      {
        Sid       = "DenyOverwrites"
        Action    = "s3:PutObject"
        Resource  = "${aws_s3_bucket.audit[each.key].arn}/*"
        Condition = { Null = { "s3:if-none-match" = "true" } }
      },
      # Replication does not use conditional writes.
    ] : merge(statement, { Effect = "Deny", Principal = "*" }) if each.key == "primary" || statement.Sid != "DenyOverwrites"]
  })
}
