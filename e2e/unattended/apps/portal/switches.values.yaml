# Routes that environment variables control.
directives:
  - '@hold vars {env.PULLS} hold'
  - respond @hold "Try again later" 503
  - uri replace /v2/platform/ /v2/{$REPOSITORY_GROUP:platform}/
