# One image for the services and the CLI. Its entry point is `fleetmq`; see docs/operating/containers.md.
# Node is pinned to a version in packages/rpc/src/tested-node.ts.
FROM node:26.15.1-bookworm-slim AS build
WORKDIR /app
RUN npm install --global --silent pnpm@12.32.0
COPY package.json pnpm-workspace.yaml pnpm-lock.yaml ./
COPY gen/package.json gen/
COPY packages/certificates/package.json packages/certificates/
COPY packages/client/package.json packages/client/
COPY packages/coordinator/package.json packages/coordinator/
COPY packages/kafka/package.json packages/kafka/
COPY packages/log/package.json packages/log/
COPY packages/metadata/package.json packages/metadata/
COPY packages/query/package.json packages/query/
COPY packages/raft/package.json packages/raft/
COPY packages/record/package.json packages/record/
COPY packages/rpc/package.json packages/rpc/
COPY packages/schema/package.json packages/schema/
COPY packages/security/package.json packages/security/
COPY packages/shared/package.json packages/shared/
COPY packages/telemetry/package.json packages/telemetry/
COPY services/broker/package.json services/broker/
COPY services/controller/package.json services/controller/
COPY services/gateway/package.json services/gateway/
COPY apps/cli/package.json apps/cli/
# The workspace lists these too; the image does not need their sources.
COPY packages/nestjs/package.json packages/nestjs/
COPY packages/testkit/package.json packages/testkit/
COPY tools/faults/package.json tools/faults/
COPY tools/simulator/package.json tools/simulator/
COPY apps/console/package.json apps/console/
COPY apps/demo/package.json apps/demo/
COPY bench/package.json bench/
COPY examples/package.json examples/
COPY scripts/package.json scripts/
COPY test/package.json test/
RUN npm pkg delete scripts.prepare && pnpm install --prod --frozen-lockfile \
      --filter-prod @fleetmq/controller... --filter-prod @fleetmq/broker... \
      --filter-prod @fleetmq/gateway... --filter-prod @fleetmq/cli...
COPY . /source
# The libraries of the console and the manual are installed outside /app, because only the built files ship.
RUN cd /source && pnpm install --prod --frozen-lockfile --ignore-scripts \
      --filter @fleetmq/scripts --filter @fleetmq/console... && node scripts/build-console.ts && node scripts/build-manual.ts
RUN node /source/scripts/image-sources.ts /source /app

FROM node:26.15.1-bookworm-slim
# As PID 1, Node would miss a SIGTERM until it has installed its handler, and would never reap orphaned processes.
RUN apt-get update && apt-get install -y --no-install-recommends tini && rm -rf /var/lib/apt/lists/*
ENV NODE_ENV=production
# docs/operating/deployment.md, "Process settings"
ENV UV_THREADPOOL_SIZE=16
WORKDIR /app
COPY --from=build /app /app
COPY deploy/*.sh deploy/*.mjs /app/deploy/
# The `node` user of the image has uid 1000; named volumes inherit the owner of the directory that they are mounted on.
# The default data directories are below ./data, which the link puts on the volume.
RUN mkdir /data && chown 1000:1000 /data && chmod 700 /data && ln -s /data /app/data \
 && chmod +x deploy/*.sh apps/cli/bin/fleetmq.mjs && ln -s /app/apps/cli/bin/fleetmq.mjs /usr/local/bin/fleetmq
USER 1000:1000
VOLUME /data
STOPSIGNAL SIGTERM
EXPOSE 7600
ENTRYPOINT ["tini", "-s", "--", "/app/deploy/entrypoint.sh"]
CMD ["--help"]
