FROM debian:12-slim
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates jq openssh-client postgresql-client \
  && rm -rf /var/lib/apt/lists/*
COPY replicator.sh /usr/local/bin/
USER 65534
