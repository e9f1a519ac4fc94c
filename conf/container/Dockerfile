# The image of raled and ralectrl. scripts/packaging/image prepares the context and builds it;
# store/CONTAINERS.md is its manual.

# The base needs a shell, libstdc++, zlib, and a C library at least as new as the building machine's.
ARG BASE=debian:12-slim
FROM ${BASE}

# JOIN and the renewal of certificates need openssl. A node that is configured by hand does not.
RUN command -v openssl \
    || { apt-get update && apt-get install -y --no-install-recommends openssl && rm -rf /var/lib/apt/lists/*; } \
    || echo 'warning: openssl could not be installed, so this image cannot JOIN a cluster' >&2

COPY usr/ /usr/
COPY raled.conf /etc/rale/raled.conf

# Class archives work only at the path where they were made.
# Any user ID may create the data directory in the volume, and raled closes that to all others.
RUN /usr/lib/rale/archive && rm /usr/lib/rale/rale-pg-*.jsa \
    && chmod 755 /etc/rale && chmod 644 /etc/rale/raled.conf \
    && install -d -m 1777 /var/lib/rale

LABEL org.opencontainers.image.title="RALE" \
      org.opencontainers.image.description="A Raft key-value store that also serves etcd's API" \
      org.opencontainers.image.licenses="MIT"

# A number lets Kubernetes verify runAsNonRoot.
USER 7400:7400
VOLUME /var/lib/rale
WORKDIR /var/lib/rale
# JOIN writes ~/.config/rale/raled.conf, which then takes the place of /etc/rale/raled.conf.
ENV HOME=/var/lib/rale
EXPOSE 7400/udp 7401/tcp 2379/tcp

# The control socket needs neither TLS nor a login. Unlike --check, --wait passes on a full store, which a restart
# would not help.
HEALTHCHECK --interval=10s --timeout=10s --start-period=60s \
    CMD config=$HOME/.config/rale/raled.conf; [ -e "$config" ] || config=/etc/rale/raled.conf; \
    ralectrl --config "$config" STATUS --wait --timeout 5 || exit 1

CMD ["raled", "--pid-file", "/dev/shm/raled.pid"]
