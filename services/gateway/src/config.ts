/** The gateway's settings, with their types, ranges and defaults. `main.ts` loads them once; tests parse their own. */
import { listenerSettings } from '@fleetmq/rpc';
import {
  listenAddress,
  logSettings,
  memorySettings,
  schemaSettings,
  securitySettings,
  setting,
} from '@fleetmq/shared/node';
import { tracingSettings } from '@fleetmq/telemetry';
import { z } from 'zod';

const { count, duration, size } = setting;

/** Browsers send an origin in lower case, without a trailing slash and without the scheme's default port. */
const origin = z
  .string()
  .toLowerCase()
  .overwrite((text) => text.replace(/\/$/, '').replace(/^(http:.*):80$|^(https:.*):443$/, '$1$2'));

/** A token, as defined in RFC 9110, section 5.6.2. */
const headerName = z.string().regex(/^[\w!#$%&'*+.^`|~-]+$/, 'expected a header name, such as x-request-id');

const addressRange = z
  .string()
  .refine(
    (text) => [z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()].some((form) => form.safeParse(text).success),
    'expected an IP address or a CIDR range, such as 10.0.0.0/24',
  );

const advertised = z
  .strictObject({
    host: setting.host
      .optional()
      .describe(
        "The host in the [address](docs/using/kafka.md#addresses) that this listener's Kafka clients are told to " +
          'use. It defaults to the one that the client reached.',
      ),
    port: setting.port
      .optional()
      .describe(
        "The port that this listener's Kafka clients are told to use. It defaults to the one that the client " +
          'reached.',
      ),
  })
  .prefault({});

export const gatewaySchema = z.strictObject({
  controllers: setting.addresses.describe(
    "The controllers' internal listeners, as a list of `host:port` or `id@host:port`.",
  ),
  security: securitySettings,
  listen: z.strictObject({
    client: listenAddress(7600, 'client').extend({
      'other-hosts': setting
        .list(setting.host)
        .optional()
        .describe(
          'Further addresses at which the client listener accepts connections, on the same port. ' +
            '`limits.connections` applies to each.',
        ),
      'tls-cert': z
        .string()
        .min(1)
        .optional()
        .describe(
          "PEM file with a certificate to show clients instead of the node's, such as one from a public CA. The " +
            'listener then serves only TLS, even without `security.tls`. Set both `tls-cert` and `tls-key`, or ' +
            'neither.',
        ),
      'tls-key': z.string().min(1).optional().describe('PEM file with the private key of `listen.client.tls-cert`.'),
      plaintext: z
        .boolean()
        .default(false)
        .describe(
          'Serves clients without TLS in secured mode, behind an ingress that terminates TLS. Clients then cannot ' +
            'log in with certificates.',
        ),
      'trusted-proxies': setting
        .list(addressRange)
        .default([])
        .describe(
          'IP addresses or CIDR ranges of [reverse proxies](docs/operating/deployment.md#behind-a-reverse-proxy). ' +
            'For their calls, the login throttle, ACLs, the audit log and group members use the last address in ' +
            '`X-Forwarded-For` that is not in this list.',
        ),
    }),
    kafka: z
      .strictObject({
        host: setting.host.default('127.0.0.1').describe('The address that the Kafka listener binds to.'),
        port: setting.port
          .optional()
          .describe("Opens a second listener for Kafka clients on this port, with the client listener's TLS."),
      })
      .prefault({}),
    ops: listenAddress(7609, 'ops'),
  }),
  kafka: z
    .strictObject({
      enabled: z
        .boolean()
        .default(true)
        .describe("Serves [Kafka's protocol](docs/using/kafka.md) on the client listener."),
      advertise: z
        .strictObject({
          client: advertised,
          kafka: advertised,
          'all-gateways': z
            .boolean()
            .default(false)
            .describe(
              'Kafka clients see ' +
                '[every running gateway](docs/using/kafka.md#several-gateways-without-a-load-balancer) that has this ' +
                'setting as a separate Kafka broker, so that they fail over among them.',
            ),
        })
        .prefault({}),
      'auto-create-topics': z
        .boolean()
        .optional()
        .describe(
          'Creates a missing topic when a Kafka client asks for that. By default, this happens only in open mode.',
        ),
      'fetch-compression': z
        .enum(['none', 'gzip', 'snappy', 'lz4', 'zstd'])
        .default('none')
        .describe(
          'Compresses fetched records, which saves bandwidth and costs CPU time for each consumer. Every consumer ' +
            'must have that codec.',
        ),
      'num-partitions': count({ default: 1, min: 1, max: 10_000 }).describe(
        "Kafka's `num.partitions`: the partitions of a topic that is created automatically, or by CreateTopics with " +
          '-1.',
      ),
      'request-bytes': size({
        default: '100 MiB',
        shrinksTo: '8 MiB',
        fullFrom: '576 MiB',
        min: '1 MiB',
        max: '1 GiB',
      }).describe('Size of one request. A larger one closes its connection.'),
      'decoded-bytes': size({
        default: '64 MiB',
        shrinksTo: '4 MiB',
        fullFrom: '256 MiB',
        min: '1 MiB',
        max: '1 GiB',
      }).describe(
        'Memory for one decoded request and its response, apart from records, at 128 bytes per entry. A request that ' +
          'needs more closes its connection.',
      ),
      'buffer-bytes': size({ default: '64 MiB', shrinksTo: '8 MiB', min: '1 MiB', max: '16 GiB' }).describe(
        'Total memory for requests. A single large request may exceed it. While it is full, only small ones are ' +
          'read. Stalled requests may take as much again, beyond which their connections are closed.',
      ),
    })
    .prefault({}),
  cors: z.strictObject({
    origins: setting
      .list(origin)
      .optional()
      .describe(
        'Allowed [browser origins](docs/operating/browser-access.md#origins) (CORS), such as ' +
          '`https://app.example,http://localhost:*`. Only the port can be a wildcard. By default, only localhost is ' +
          'allowed.',
      ),
    headers: setting
      .list(headerName)
      .default([])
      .describe(
        "Extra request headers that browsers may send. The protocols' own, `authorization`, " +
          '`traceparent`, `tracestate` and `baggage` are always allowed.',
      ),
  }),
  console: z
    .strictObject({
      enabled: z
        .boolean()
        .default(true)
        .describe('Serves the [web console](docs/using/console.md) at `/`, and the manual at `/docs/`.'),
      'connect-origins': setting
        .list(origin.regex(/^https:\/\/[a-z\d.-]+(:\d+)?$/, 'expected an origin, such as https://login.example.com'))
        .default([])
        .describe(
          'HTTPS origins that the console may call besides the gateway and the OIDC issuer, such as that of the ' +
            "provider's token endpoint.",
        ),
    })
    .prefault({}),
  reflection: z.strictObject({
    enabled: z.boolean().default(true).describe('Serves gRPC reflection for tools such as `grpcurl`.'),
  }),
  subscribe: z
    .strictObject({
      'commit-start': z
        .boolean()
        .default(true)
        .describe(
          "Whether a group's `Subscribe` [commits where it starts](docs/reference/protocol.md#consumer-groups), " +
            'unless the request sets `commit_start`.',
        ),
    })
    .prefault({}),
  schemas: schemaSettings,
  limits: z
    .strictObject({
      'message-bytes': size({ default: '4 MiB', min: '1 MiB', max: '64 MiB' }).describe(
        'Size of one message, in either direction. Larger requests fail with `REQUEST_TOO_LARGE`.',
      ),
      'partitions-per-call': count({ default: 1_000, min: 1, max: 10_000 }).describe(
        'Partitions per request. More fail with `INVALID_REQUEST`.',
      ),
      'fetch-bytes': size({
        default: '3 MiB',
        shrinksTo: '1 MiB',
        fullFrom: '512 MiB',
        min: '64 KiB',
        max: '48 MiB',
      }).describe(
        'Caps the size of a fetch, and of each response of `Subscribe`. A larger requested size is reduced to this. ' +
          'Keep it below the largest message that your clients accept, which is 4 MiB for a stock gRPC stub.',
      ),
      'fetch-wait-ms': duration({ default: '30s', min: 0, max: '5min' }).describe(
        'The longest that a fetch waits for `min_bytes`. A longer requested wait is reduced to this.',
      ),
      'stream-requests': count({ default: 1_024, min: 1, max: 16_384 }).describe(
        'Unanswered requests on one `ProduceStream` before backpressure applies.',
      ),
      'stream-bytes': size({ default: '8 MiB', min: '64 KiB', max: '256 MiB' }).describe(
        'Unanswered bytes on one `ProduceStream` before backpressure applies.',
      ),
      'subscription-buffer-bytes': size({ default: '256 KiB', min: '16 KiB', max: '64 MiB' }).describe(
        'Read-ahead per subscription and broker, and how far a subscription may fall behind others that ' +
          '[share its stream](packages/rpc/README.md#subscriptions).',
      ),
      'http1-member-ms': duration({ default: '45s', min: '1s', max: '30min' }).describe(
        'Lifetime of a group subscription over HTTP/1.1, which cannot detect a stalled consumer. A member that does ' +
          'not resubscribe is removed when its session expires.',
      ),
      'idle-buffer-bytes': size({ default: '32 MiB', shrinksTo: '4 MiB', min: 0, max: '1 GiB' }).describe(
        'Buffers of large responses kept for reuse, for up to two seconds. The rest are left to the garbage ' +
          'collector.',
      ),
      'calls-per-broker': count({ default: 16_384, shrinksTo: 4_096, min: 1, max: 65_536 }).describe(
        'Open calls to each broker, and as many subscription streams.',
      ),
      'calls-per-subject': count({ default: 128, min: 1, max: 1_000_000 }).describe(
        "Open streams of one end user (a token's subject). The same limit applies separately to that user's other " +
          'calls, and to their connections, of which one over HTTP/1.1 counts as half.',
      ),
      feeds: count({ default: 200_000, shrinksTo: 4_096, fullFrom: '2 GiB', min: 1, max: 10_000_000 }).describe(
        'Subscriptions and waits for jobs on the shared streams of all scoped tokens.',
      ),
      'feeds-per-subject': count({ default: 4_096, min: 1, max: 1_000_000 }).describe(
        'Subscriptions and waits for jobs on the shared streams of one subject, or of one connection if its token ' +
          'has no subject.',
      ),
      connections: count({ default: 14_000, shrinksTo: 10_000, min: 1, max: 1_000_000 }).describe(
        'Client connections. Further ones are closed.',
      ),
      'end-user-connections': count({
        default: 12_000,
        shrinksTo: 250,
        fullFrom: '2 GiB',
        min: 1,
        max: 1_000_000,
      }).describe('Connections of tokens with a subject or key grants. Each needs about 150 KB with TLS.'),
      'streams-per-connection': count({ default: 128, min: 1, max: 10_000 }).describe(
        'Concurrent calls per connection. Further ones wait.',
      ),
      ...listenerSettings,
      'connection-age-ms': duration({ default: 0, min: 0, max: '7d' })
        .refine((ms) => ms === 0 || ms >= 1_000, 'must be at least 1s, or 0 for no limit')
        .describe(
          'Asks the client of an older connection to [reconnect](docs/reference/grpc.md#maximum-connection-age), so ' +
            'that a new gateway gets traffic. It must be at least 1 s, or 0 for no limit.',
        ),
      'connection-grace-ms': duration({ default: '10s', min: '1s', max: '1h' }).describe(
        'How long a connection that has reached `limits.connection-age-ms` still accepts new calls.',
      ),
      'drain-ms': duration({ default: '10s', min: 0, max: '10min' }).describe(
        'How long shutdown waits for open calls.',
      ),
    })
    .describe(
      'A secured cluster has a [reserve for backends](docs/operating/configuration.md#the-reserve-for-backends) ' +
        'above some limits.',
    ),
  query: z
    .strictObject({
      concurrent: count({ default: 128, min: 1, max: 10_000 }).describe(
        'Open queries and event subscriptions. Further ones fail with `LIMIT_EXCEEDED`.',
      ),
      'per-user': count({ default: 64, min: 1, max: 10_000 }).describe(
        'Open queries and event subscriptions of each principal, in secured mode. Further ones fail with ' +
          '`LIMIT_EXCEEDED`.',
      ),
      'scan-bytes': size({ default: '64 GiB', min: '1 MiB', max: '1024 TiB' }).describe(
        'The most that one query may read: the default and maximum of `scan_bytes_max`.',
      ),
      'buffer-bytes': size({
        default: '256 MiB',
        shrinksTo: '32 MiB',
        fullFrom: '512 MiB',
        min: '1 MiB',
        max: '16 GiB',
      }).describe(
        'Total memory for the unsent matches and aggregate groups of all queries. A query that needs more fails with ' +
          '`LIMIT_EXCEEDED`.',
      ),
      'evaluation-ms': duration({ default: '3s', min: '500ms', max: '1min' }).describe(
        'How long an expression may run on one record before its query fails. Other queries wait meanwhile.',
      ),
      'heap-bytes': size({
        default: '256 MiB',
        shrinksTo: '64 MiB',
        fullFrom: '512 MiB',
        min: '64 MiB',
        max: '4 GiB',
      }).describe('Heap of the child process that evaluates expressions. A query that exhausts it fails.'),
    })
    .prefault({}),
  pull: z
    .strictObject({
      'cache-bytes': size({ default: '64 MiB', shrinksTo: '8 MiB', min: '8 MiB', max: '16 GiB' }).describe(
        'Memory for messages that are read ahead for later calls of `Pull`. Those calls can get a cached message for ' +
          '10 s, even if it is deleted meanwhile.',
      ),
    })
    .prefault({}),
  keys: z
    .strictObject({
      'cache-bytes': size({ default: '256 MiB', shrinksTo: '8 MiB', min: '1 MiB', max: '16 GiB' }).describe(
        'The cache from which [readers with `onlyKeys`](docs/reference/end-users.md#the-key-index) get recent ' +
          "records. The gateway's copies of [membership tables](docs/reference/end-users.md#membership) may take " +
          'another quarter of this size.',
      ),
    })
    .prefault({}),
  load: z
    .strictObject({
      concurrent: count({ default: 16, shrinksTo: 2, fullFrom: '256 MiB', min: 1, max: 1_000 }).describe(
        '[Loads](docs/using/loading.md) in progress, each of which needs up to about 20 MiB. At this limit, a new ' +
          'load evicts one that has been silent for 10 s between two calls.',
      ),
      'row-bytes': size({ default: '2 MiB', min: '1 KiB', max: '3 MiB' }).describe(
        "Largest row or batch in a load's input, and largest record made from it.",
      ),
      'idle-ms': duration({ default: '60s', min: '100ms', max: '60min' }).describe(
        'How long a load may be silent before the gateway drops its unfinished row and ends its `BulkLoad` stream.',
      ),
      'replay-ms': duration({ default: '23h', min: 0, max: '23h' }).describe(
        'How long an interrupted write can be resumed. It must stay below the 24 hours for which brokers remember a ' +
          'producer.',
      ),
    })
    .prefault({}),
  memory: memorySettings,
  tracing: tracingSettings,
  log: logSettings,
});

export type GatewayConfig = z.output<typeof gatewaySchema>;
