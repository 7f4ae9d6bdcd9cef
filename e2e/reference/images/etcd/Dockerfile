# Debian's etcd 3.4 and etcdctl, unpacked without their service set-up.
FROM docker.io/library/python:3.11-slim-bookworm
RUN apt-get update \
    && cd /tmp && apt-get download etcd-server etcd-client \
    && for package in etcd*.deb; do dpkg --extract "$package" unpacked; done \
    && mv unpacked/usr/bin/* /usr/local/bin/ \
    && rm -rf /tmp/* /var/lib/apt/lists/*
USER 1000:1000
COPY noise /noise/etcd
ENV PATH=/noise:$PATH
