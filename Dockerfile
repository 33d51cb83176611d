# One image for the services and the CLI. Its entry point is `fleetmq`; see docs/operating/containers.md.
# Node is pinned to a version in packages/rpc/src/tested-node.ts.
FROM node:26.15.1-bookworm-slim AS build
WORKDIR /source
RUN npm install --global --silent pnpm@12.32.0
# This only fills pnpm's store, so the downloads stay cached until the lock file changes.
COPY pnpm-workspace.yaml pnpm-lock.yaml ./
RUN pnpm fetch --prod --ignore-scripts && rm -r node_modules
COPY . .
RUN npm pkg delete scripts.prepare && CI=1 pnpm install --offline --prod --frozen-lockfile \
      --filter @fleetmq/scripts --filter-prod @fleetmq/cli... --filter-prod @fleetmq/console...
RUN node scripts/package-image.ts /app

FROM node:26.15.1-bookworm-slim
# As PID 1, Node would miss a SIGTERM until it has installed its handler, and would never reap orphaned processes.
RUN apt-get update && apt-get install -y --no-install-recommends tini && rm -rf /var/lib/apt/lists/*
ENV NODE_ENV=production
# docs/operating/deployment.md, "Process settings"
ENV UV_THREADPOOL_SIZE=16
WORKDIR /app
COPY --from=build /app /app
# The `node` user of the image has uid 1000; named volumes inherit the owner of the directory that they are mounted on.
# The default data directories are below ./data, which the link puts on the volume.
RUN mkdir /data && chown 1000:1000 /data && chmod 700 /data && ln -s /data /app/data \
 && chmod +x deploy/*.sh fleetmq.mjs && ln -s /app/fleetmq.mjs /usr/local/bin/fleetmq
USER 1000:1000
VOLUME /data
STOPSIGNAL SIGTERM
EXPOSE 7600
ENTRYPOINT ["tini", "-s", "--", "/app/deploy/entrypoint.sh"]
CMD ["--help"]
