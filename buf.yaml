# Lint and compatibility rules for proto/. proto/README.md explains the exceptions.
version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
  ignore:
    # The declarations of gRPC's health checking and reflection are that project's protocol, so they cannot change.
    - proto/grpc
  except:
    # The rustmq.* packages have no version suffix, and their directories omit the prefix. Generated clients depend on
    # these names.
    - PACKAGE_DIRECTORY_MATCH
    - PACKAGE_VERSION_SUFFIX
  ignore_only:
    # These files have released enums whose values lack the enum's name as a prefix, and whose zero value is meaningful.
    ENUM_VALUE_PREFIX: &irregular_enums
      - proto/common/errors.proto
      - proto/common/types.proto
      - proto/common/metadata.proto
      - proto/client/consumer.proto
      - proto/controller/raft.proto
    ENUM_ZERO_VALUE_SUFFIX: *irregular_enums
    # These files have released RPCs whose message types have nonstandard names, or are shared with a streaming variant.
    RPC_REQUEST_STANDARD_NAME: &irregular_rpcs
      - proto/broker/health.proto
      - proto/broker/partition.proto
      - proto/broker/replication.proto
      - proto/client/auth.proto
      - proto/client/consumer.proto
      - proto/client/keys.proto
      - proto/client/producer.proto
      - proto/controller/cluster.proto
      - proto/controller/raft.proto
      - proto/streaming/stream.proto
    RPC_RESPONSE_STANDARD_NAME: *irregular_rpcs
    RPC_REQUEST_RESPONSE_UNIQUE: *irregular_rpcs
breaking:
  use:
    # This is the strictest category.
    - FILE
    # A field that becomes repeated is still refused in the files below.
    - FIELD_WIRE_JSON_COMPATIBLE_CARDINALITY
  ignore_only:
    # acks, base_sequence and isolation_level have become optional in 0.10.0. scripts/contract.ts checks that no other field has.
    FIELD_SAME_CARDINALITY:
      - proto/client/consumer.proto
      - proto/client/producer.proto
