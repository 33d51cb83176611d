version: v2
inputs:
  - directory: ../../proto
    paths: [../../proto/fleetmq/v1/fleetmq.proto]
plugins:
  - local: [go, run, google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12]
    out: stubs
    opt: paths=source_relative
  - local: [go, run, google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2]
    out: stubs
    opt: paths=source_relative
