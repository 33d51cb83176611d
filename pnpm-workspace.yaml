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
publicHoistPattern: ["@biomejs/biome", "@bufbuild/buf", "@bufbuild/protoc-gen-es", esbuild, knip, node, typescript]

# Install scripts run only for these: node (picks its binary), zstd-napi (optional native codec), esbuild.
allowBuilds:
  node: true
  zstd-napi: true
  esbuild: true
  "@bufbuild/buf": false
  protobufjs: false

catalog:
  "@bufbuild/protobuf": 2.17.0
  "@connectrpc/connect": 2.2.0
  "@connectrpc/connect-node": 2.2.0
  "@connectrpc/connect-web": 2.2.0
  "@fastify/cors": 11.4.3
  "@types/node": 24.19.2
  fast-check: 4.10.2
  fastify: 5.12.8
  pino: 10.4.0
  yaml: 2.9.1
  zod: 4.6.7
