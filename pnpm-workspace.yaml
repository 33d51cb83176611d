packages:
  - gen
  - packages/*
  - services/*
  - apps/*
  - tools/*
  - bench
  - examples
  - scripts
  - test

# The tools are dependencies of scripts/, because `npm install git+URL` would download all those of the root package.
publicHoistPattern: ["@biomejs/biome", "@bufbuild/buf", "@bufbuild/protoc-gen-es", esbuild, knip, typescript]

# Install scripts run only for these: zstd-napi (optional native codec), esbuild.
allowBuilds:
  zstd-napi: true
  esbuild: true
  "@bufbuild/buf": false
  protobufjs: false

catalog:
  "@aws-sdk/client-s3": 3.1204.0
  "@bufbuild/protobuf": 2.17.0
  "@connectrpc/connect": 2.4.2
  "@connectrpc/connect-node": 2.4.2
  "@connectrpc/connect-web": 2.4.2
  "@exodus/bytes": 1.16.0
  "@fastify/cors": 11.4.3
  "@opentelemetry/api": 1.10.0
  "@opentelemetry/context-async-hooks": 3.2.0
  "@opentelemetry/exporter-trace-otlp-proto": 0.303.0
  "@opentelemetry/resources": 3.2.0
  "@opentelemetry/sdk-trace": 3.2.0
  "@types/node": 26.6.13
  fast-check: 5.0.1
  fastify: 5.12.10
  lru-cache: 11.6.12
  pino: 10.4.0
  re2js: 2.14.0
  yaml: 2.9.1
  zod: 4.7.4
