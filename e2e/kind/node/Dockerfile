# A kind node for machines without a registry. ../local_node.py assembles the build context.
FROM docker.io/library/python:3.11-slim-bookworm
# As in kind's own image, no unit that configures hardware or the host's kernel may start.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends \
        containerd containernetworking-plugins dbus iproute2 iptables procps runc systemd systemd-sysv \
    && rm -rf /var/lib/apt/lists/* /etc/systemd/system/*.wants/* \
        /lib/systemd/system/multi-user.target.wants/* /lib/systemd/system/local-fs.target.wants/* \
        /lib/systemd/system/sysinit.target.wants/systemd-tmpfiles-setup.service \
    && systemctl mask systemd-binfmt.service proc-sys-fs-binfmt_misc.automount systemd-sysctl.service \
    && echo ReadKMsg=no >> /etc/systemd/journald.conf
# Kubernetes, the image archives, and the entry point and units from kind's source.
COPY root/ /
COPY containerd.toml /etc/containerd/config.toml
COPY hosts.toml /etc/containerd/certs.d/_default/
COPY network.conflist /etc/cni/net.d/
COPY default-cni.yaml /kind/manifests/
COPY empty-registry.service /etc/systemd/system/
COPY import-images.conf /etc/systemd/system/kubelet.service.d/
COPY init /kind/bin/
# kind's containerd unit names a binary in /usr/local, so Debian's is used.
RUN rm /etc/systemd/system/containerd*.service \
    && chmod +x /usr/local/bin/entrypoint /kind/bin/* \
    && mkdir -p /etc/kubernetes/manifests /srv/empty \
    && systemctl enable containerd empty-registry kubelet undo-mount-hacks
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/usr/local/bin/entrypoint", "/kind/bin/init"]
CMD []
