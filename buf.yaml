# The contract: lint, breaking changes, modules. docs/internals/contract.md says why each exception exists.
version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
  ignore:
    # Standard files of the gRPC project (health checking, reflection): kept as published.
    - proto/grpc
  except:
    # The first contract's packages are rustmq.common, .client, .broker, .controller and .streaming, in folders without
    # the prefix and without a version in the name; every client ever generated from it depends on these names.
    - PACKAGE_DIRECTORY_MATCH
    - PACKAGE_VERSION_SUFFIX
  ignore_only:
    # Enums of the first contract: their values carry no prefix of the enum's name and their zero is a real value.
    ENUM_VALUE_PREFIX: &design_enums
      - proto/common/errors.proto
      - proto/common/types.proto
      - proto/common/metadata.proto
      - proto/client/consumer.proto
      - proto/controller/raft.proto
    ENUM_ZERO_VALUE_SUFFIX: *design_enums
    # Calls of the first contract whose request or response type has a name of its own, or serves a call and its stream.
    RPC_REQUEST_STANDARD_NAME: &design_calls
      - proto/broker/health.proto
      - proto/broker/partition.proto
      - proto/broker/replication.proto
      - proto/client/auth.proto
      - proto/client/consumer.proto
      - proto/client/producer.proto
      - proto/controller/cluster.proto
      - proto/controller/raft.proto
      - proto/streaming/stream.proto
    RPC_RESPONSE_STANDARD_NAME: *design_calls
    RPC_REQUEST_RESPONSE_UNIQUE: *design_calls
breaking:
  use:
    - PACKAGE
    - WIRE_JSON
  except:
    # Explicit presence was added to Record.key and Record.value (a null value is a tombstone); the wire is the same.
    - FIELD_SAME_CARDINALITY
