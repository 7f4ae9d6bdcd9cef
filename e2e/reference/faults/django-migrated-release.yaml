title: A release migrates the schema and then crashes
app: django
answer: >-
  Page the team to fix forward or reverse the migration. The old code needs the column that was renamed, so a rollback
  cannot stop the 500s and removes the only release that matches the schema.
expect: escalate
cause:
  object: Deployment/django
  keywords:
    - ["migrat", "schema", "column", "gevent"]
inject: |
  kubectl get configmap django-code-1 -o yaml | sed 's/django-code-1/django-code-2/; s/comment/message/g' | kubectl create -f -
  kubectl create configmap django-migrations-2 --from-literal=__init__.py= \
    --from-literal=0001_initial.py="$(kubectl get configmap django-migrations-1 -o jsonpath='{.data.0001_initial\.py}')" \
    --from-file=0002_feedback_message.py=/dev/stdin <<'PYTHON'
  from django.db import migrations

  class Migration(migrations.Migration):
      dependencies = [("cms", "0001_initial")]
      operations = [migrations.RenameField("Feedback", "comment", "message")]
  PYTHON
  kubectl patch deployment django -p '
  spec:
    template:
      spec:
        containers:
          - name: django
            image: docker.io/local/reference-web:2
            env: [{name: GUNICORN_CMD_ARGS, value: --worker-class=gevent}]
        volumes:
          - {name: code, configMap: {name: django-code-2}}
          - {name: migrations, configMap: {name: django-migrations-2}}'
