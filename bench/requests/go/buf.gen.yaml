version: v2
managed:
  enabled: true
  override:
    - file_option: go_package_prefix
      value: example.com/orders/stubs
plugins:
  - local: [go, run, google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12]
    out: stubs
    opt: paths=source_relative
  - local: [go, run, google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2]
    out: stubs
    opt: paths=source_relative
