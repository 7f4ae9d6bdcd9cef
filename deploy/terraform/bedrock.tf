locals {
  profile_prefix = "/^(us-gov|us|eu|apac|jp|au|ca|global)\\./"
  model_ids      = { for id in toset(values(var.bedrock_models)) : id => replace(id, local.profile_prefix, "") }
  profile_arns = {
    for id, model in local.model_ids :
    id => "arn:${local.partition}:bedrock:${local.region}:${local.account}:inference-profile/${id}" if id != model
  }
  knowledge_actions = {
    application    = ["qbusiness:ChatSync"]
    agent-alias    = ["bedrock:InvokeAgent"]
    knowledge-base = ["bedrock:Retrieve"]
    memory         = ["bedrock-agentcore:RetrieveMemoryRecords"]
    bucket         = ["s3vectors:QueryVectors", "s3vectors:GetVectors"]
  }
}

resource "aws_bedrock_guardrail" "this" {
  count = var.guardrail == null ? 0 : 1

  name                      = var.name
  description               = "Screens Incident Commander's prompts and responses."
  blocked_input_messaging   = "The guardrail blocked the prompt."
  blocked_outputs_messaging = "The guardrail blocked the response."
  tags                      = var.tags

  content_policy_config {
    filters_config {
      type            = "PROMPT_ATTACK"
      input_strength  = var.guardrail.strength
      output_strength = "NONE"
    }
    # Logs can be offensive, so only output is filtered. Violence and misconduct would match killed processes and attacks.
    dynamic "filters_config" {
      for_each = ["HATE", "INSULTS", "SEXUAL"]
      content {
        type            = filters_config.value
        input_strength  = "NONE"
        output_strength = var.guardrail.strength
      }
    }
  }

  sensitive_information_policy_config {
    dynamic "pii_entities_config" {
      for_each = ["AWS_ACCESS_KEY", "AWS_SECRET_KEY", "PASSWORD"]
      content {
        type   = pii_entities_config.value
        action = "BLOCK"
      }
    }
  }
}

resource "aws_bedrock_guardrail_version" "this" {
  count = var.guardrail == null ? 0 : 1

  guardrail_arn = aws_bedrock_guardrail.this[0].guardrail_arn
  skip_destroy  = true # running pods use the previous version until the next Helm upgrade

  lifecycle {
    replace_triggered_by = [aws_bedrock_guardrail.this[count.index]]
  }
}
