# The image for the operator, console and mover: Node, one bundle for each, restic and rclone, on a distroless base with
# CA certificates and time zones but no shell. It runs as an unprivileged user on a read-only root file system.
ARG NODE_IMAGE=node:26-trixie-slim
ARG BASE_IMAGE=gcr.io/distroless/cc-debian13
ARG RESTIC_IMAGE=restic/restic:0.20.0
ARG RCLONE_IMAGE=rclone/rclone:1.76.1

FROM ${RESTIC_IMAGE} AS restic
FROM ${RCLONE_IMAGE} AS rclone

FROM ${NODE_IMAGE} AS build
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends attr
WORKDIR /app
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY tsconfig.json ./
COPY hack/bundle.ts ./hack/bundle.ts
COPY src ./src
COPY console ./console
RUN npm run build && mkdir /points
# Node needs libatomic, which the base image lacks. The name of its folder depends on the architecture.
RUN mkdir /libraries && cp --dereference --parents /usr/lib/*/libatomic.so.1 /libraries

FROM ${BASE_IMAGE}
ARG VERSION=0.6.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="antipode" \
      org.opencontainers.image.description="Disaster recovery operator for Kubernetes" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
ENV NODE_ENV=production
# An unresponsive recovery point volume blocks libuv threads indefinitely. DNS lookups share that thread pool,
# which has only four threads by default.
ENV UV_THREADPOOL_SIZE=32
WORKDIR /app
COPY --from=build /usr/local/bin/node /usr/local/bin/node
COPY --from=build /libraries /
COPY --from=build /app/dist/main.js /app/dist/console-server.js /app/dist/LICENSES.txt ./dist/
COPY --from=build /app/dist/console ./dist/console
COPY --from=build /app/dist/mover ./dist/mover
# The mover runs these. Node can neither flush a whole file system nor access extended attributes.
COPY --from=restic /usr/bin/restic /usr/local/bin/restic
COPY --from=rclone /usr/local/bin/rclone /usr/local/bin/rclone
COPY --from=build /bin/sync /usr/local/bin/sync
COPY --from=build /usr/bin/getfattr /usr/bin/setfattr /usr/local/bin/
# Node cannot pass a file name that is not UTF-8 to restic, which a download needs.
COPY --from=build /usr/bin/xargs /usr/local/bin/xargs
# package.json marks the files in dist as ES modules.
COPY package.json LICENSE ./
# This user matches the chart's Pod security context, so it owns a volume mounted at the store path.
COPY --from=build --chown=65532:65532 /points /var/lib/antipode
USER 65532:65532
EXPOSE 8080
# Node runs as PID 1. It handles SIGTERM and reaps the child processes that it starts, so no init is needed.
# With a memory limit of up to 512 MiB, V8 would use a semi-space of 1 MiB and collect garbage far more often.
ENTRYPOINT ["/usr/local/bin/node", "--max-semi-space-size=16", "dist/main.js"]
CMD ["--help"]
