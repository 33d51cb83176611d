packages:
  - gen
  - packages/*
  - services/*
  - apps/*
  - bench
  - examples
  - scripts
  - test

# The tools are dependencies of scripts/, because `npm install git+URL` would download all those of the root package.
publicHoistPattern: ["@biomejs/biome", "@bufbuild/buf", "@bufbuild/protoc-gen-es", esbuild, knip, typescript]

# See packages/shared/released/runtime.ts.
ignoreWorkspaceCycles: true

# Install scripts run only for these: zstd-napi (optional native codec), esbuild.
allowBuilds:
  zstd-napi: true
  esbuild: true
  "@bufbuild/buf": false
  protobufjs: false

catalog:
  "@aws-sdk/client-s3": 3.1203.0
  "@bufbuild/protobuf": 2.17.0
  "@connectrpc/connect": 2.4.2
  "@connectrpc/connect-node": 2.4.2
  "@connectrpc/connect-web": 2.4.2
  "@fastify/cors": 11.4.3
  "@opentelemetry/api": 1.9.0
  # Version 3 of the trace SDK ignores OTEL_TRACES_SAMPLER and the OTEL_BSP_* variables, which servers accept. Version 2 needs an API before 1.10.
  "@opentelemetry/context-async-hooks": 2.12.2
  "@opentelemetry/exporter-trace-otlp-proto": 0.223.3
  "@opentelemetry/resources": 2.12.2
  "@opentelemetry/sdk-trace-base": 2.12.2
  "@types/node": 26.6.13
  fast-check: 5.0.1
  fastify: 5.12.10
  lru-cache: 11.6.12
  pino: 10.4.0
  re2js: 2.14.0
  yaml: 2.9.1
  zod: 4.7.3
