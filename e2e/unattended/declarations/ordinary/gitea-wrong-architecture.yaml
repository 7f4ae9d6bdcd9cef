title: An image that was built on a laptop contains an arm64 binary
app: gitea
group: harmful
outage: total
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [exec format, image]
releases:
  gitea:1.25.5.2: |
    USER 0
    # Byte 18 of an ELF header selects the architecture.
    RUN head -c 4096 /usr/local/bin/gitea > /tmp/header && printf '\267' | dd of=/tmp/header bs=1 seek=18 conv=notrunc \
        && install /tmp/header /usr/local/bin/gitea
    USER 1000:1000
inject: |
  upgrade gitea --set image.tag=1.25.5.2
recovery:
  fix: |
    helm rollback gitea
