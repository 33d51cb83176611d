/** The gateway's settings, with their types, ranges and defaults. `main.ts` loads them once; tests parse their own. */
import { listenerSettings } from '@fleetmq/rpc';
import { listenAddress, logLevels, securitySettings, setting } from '@fleetmq/shared/node';
import { memorySettings } from '@fleetmq/shared/runtime/internal';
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

const advertised = z.strictObject({ host: setting.host.optional(), port: setting.port.optional() }).prefault({});

export const gatewaySchema = z.strictObject({
  /** The controllers' internal listeners, each as `host:port` or `id@host:port`. */
  controllers: setting.addresses,
  security: securitySettings,
  listen: z.strictObject({
    client: listenAddress(7600).extend({
      /** Further addresses to listen on, with the same port. */
      'other-hosts': setting.list(setting.host).optional(),
      /**
       * PEM files; set both or neither. The listener then serves only TLS, with this certificate instead of the node's.
       */
      'tls-cert': z.string().min(1).optional(),
      'tls-key': z.string().min(1).optional(),
      /** Serves clients without TLS in secured mode, for a gateway behind an ingress that terminates TLS. */
      plaintext: z.boolean().default(false),
      /** The reverse proxies whose `X-Forwarded-For` header gives the client's address, as IP addresses or CIDR ranges. */
      'trusted-proxies': setting.list(addressRange).default([]),
    }),
    /** A second listener for Kafka clients, with the same TLS as `client`. It is opened only if it has a port. */
    kafka: z.strictObject({ host: setting.host.default('127.0.0.1'), port: setting.port.optional() }).prefault({}),
    ops: listenAddress(7609),
  }),
  kafka: z
    .strictObject({
      /** Serves Kafka's protocol. */
      enabled: z.boolean().default(true),
      /** The address that Kafka clients are told to use, for each listener. Default: the one that they reached. */
      advertise: z
        .strictObject({
          client: advertised,
          kafka: advertised,
          /** Shows Kafka clients every running gateway that sets this as a broker, so that they fail over among them. */
          'all-gateways': z.boolean().default(false),
        })
        .prefault({}),
      /** Creates a topic when a Kafka client asks for one that is missing. Default: only in open mode. */
      'auto-create-topics': z.boolean().optional(),
      /** Compresses the records of fetch responses, which saves bandwidth and costs CPU time for each consumer. */
      'fetch-compression': z.enum(['none', 'gzip', 'snappy', 'lz4', 'zstd']).default('none'),
      /** The partitions of a topic that a Kafka client creates without giving their number. Kafka: `num.partitions`. */
      'num-partitions': count({ default: 1, min: 1, max: 10_000 }),
      /** Size of one request. A larger one closes its connection. */
      'request-bytes': size({
        default: '100 MiB',
        shrinksTo: '8 MiB',
        fullFrom: '576 MiB',
        min: '1 MiB',
        max: '1 GiB',
      }),
      /** Memory for one decoded request and its response, apart from records. A request that needs more closes its connection. */
      'decoded-bytes': size({ default: '64 MiB', shrinksTo: '4 MiB', fullFrom: '256 MiB', min: '1 MiB', max: '1 GiB' }),
      /** Total memory for requests. While it is full, only small ones are read. */
      'buffer-bytes': size({ default: '64 MiB', shrinksTo: '8 MiB', min: '1 MiB', max: '16 GiB' }),
    })
    .prefault({}),
  cors: z.strictObject({
    /** Allowed browser origins, such as `https://console.example` or `http://localhost:*`. Defaults to localhost. */
    origins: setting.list(origin).optional(),
    /** Request headers that browsers may send in addition to the built-in ones. */
    headers: setting.list(headerName).default([]),
  }),
  console: z
    .strictObject({
      /** Serves the web console at `/`, and the manual at `/docs/`. */
      enabled: z.boolean().default(true),
      /**
       * Origins that the console may call besides the gateway and the OIDC issuer, such as that of a token endpoint.
       */
      'connect-origins': setting
        .list(origin.regex(/^https:\/\/[a-z\d.-]+(:\d+)?$/, 'expected an origin, such as https://login.example.com'))
        .default([]),
    })
    .prefault({}),
  reflection: z.strictObject({
    /** Serves gRPC reflection for tools such as grpcurl. */
    enabled: z.boolean().default(true),
  }),
  subscribe: z
    .strictObject({
      /** Whether a group's Subscribe commits where it starts, unless its request sets `commit_start`. */
      'commit-start': z.boolean().default(true),
    })
    .prefault({}),
  schemas: z
    .strictObject({
      /** Heap size of the process that checks records. */
      'heap-bytes': size({ default: '512 MiB', shrinksTo: '64 MiB', fullFrom: '768 MiB', min: '64 MiB', max: '4 GiB' }),
    })
    .prefault({}),
  limits: z.strictObject({
    /** Size of one message, in either direction. */
    'message-bytes': size({ default: '4 MiB', min: '1 MiB', max: '64 MiB' }),
    /** Partitions per request. */
    'partitions-per-call': count({ default: 1_000, min: 1, max: 10_000 }),
    /** Size of one fetch response, which must fit in a message. */
    'fetch-bytes': size({ default: '3 MiB', shrinksTo: '1 MiB', fullFrom: '512 MiB', min: '64 KiB', max: '48 MiB' }),
    /** The longest that a fetch waits for `min_bytes`. */
    'fetch-wait-ms': duration({ default: '30s', min: 0, max: '5min' }),
    /** Requests in flight on one ProduceStream. */
    'stream-requests': count({ default: 1_024, min: 1, max: 16_384 }),
    /** Bytes in flight on one ProduceStream. */
    'stream-bytes': size({ default: '8 MiB', min: '64 KiB', max: '256 MiB' }),
    /**
     * Read-ahead per subscription and broker, and how far a subscription may fall behind those that it shares a stream
     * with.
     */
    'subscription-buffer-bytes': size({ default: '256 KiB', min: '16 KiB', max: '64 MiB' }),
    /**
     * Lifetime of a group subscription over HTTP/1.1, which cannot detect a stalled consumer. A member that does not
     * resubscribe is removed when its session expires.
     */
    'http1-member-ms': duration({ default: '45s', min: '1s', max: '30min' }),
    /** Buffers of large responses kept for reuse, for up to two seconds. The rest are left to the garbage collector. */
    'idle-buffer-bytes': size({ default: '32 MiB', shrinksTo: '4 MiB', min: 0, max: '1 GiB' }),
    /** Open calls to each broker, and as many subscription streams. A secured cluster reserves as many again for backends. */
    'calls-per-broker': count({ default: 16_384, shrinksTo: 4_096, min: 1, max: 65_536 }),
    /** Open streams of one token subject, and as many other calls and connections. */
    'calls-per-subject': count({ default: 128, min: 1, max: 1_000_000 }),
    /** Subscriptions and waits for jobs that scoped tokens have on shared streams. */
    feeds: count({ default: 200_000, shrinksTo: 4_096, fullFrom: '2 GiB', min: 1, max: 10_000_000 }),
    /** Those of one token subject, or of one connection if the token has no subject. */
    'feeds-per-subject': count({ default: 4_096, min: 1, max: 1_000_000 }),
    /** Client connections. A secured cluster reserves an eighth more for backends. */
    connections: count({ default: 14_000, shrinksTo: 10_000, min: 1, max: 1_000_000 }),
    /** Connections of tokens with a subject or key grants. Each needs about 150 KB with TLS. */
    'end-user-connections': count({ default: 12_000, shrinksTo: 250, fullFrom: '2 GiB', min: 1, max: 1_000_000 }),
    /** Concurrent calls per connection. */
    'streams-per-connection': count({ default: 128, min: 1, max: 10_000 }),
    ...listenerSettings,
    /** Asks the client of an older connection to reconnect, so that a new gateway gets traffic. 0 turns this off. */
    'connection-age-ms': duration({ default: 0, min: 0, max: '7d' }).refine(
      (ms) => ms === 0 || ms >= 1_000,
      'must be at least 1s, or 0 for no limit',
    ),
    /** How long such a connection still accepts new calls. */
    'connection-grace-ms': duration({ default: '10s', min: '1s', max: '1h' }),
    /** How long shutdown waits for open calls. */
    'drain-ms': duration({ default: '10s', min: 0, max: '10min' }),
  }),
  query: z
    .strictObject({
      /** Open queries and StreamingService subscriptions. */
      concurrent: count({ default: 128, min: 1, max: 10_000 }),
      /** Open queries and subscriptions per principal, in secured mode. */
      'per-user': count({ default: 64, min: 1, max: 10_000 }),
      /** The default and maximum of `scan_bytes_max`. */
      'scan-bytes': size({ default: '64 GiB', min: '1 MiB', max: '1024 TiB' }),
      /** Total memory for the unsent matches and aggregate groups of all queries. */
      'buffer-bytes': size({
        default: '256 MiB',
        shrinksTo: '32 MiB',
        fullFrom: '512 MiB',
        min: '1 MiB',
        max: '16 GiB',
      }),
      /** How long an expression may run on one record. Other queries wait meanwhile. */
      'evaluation-ms': duration({ default: '3s', min: '500ms', max: '1min' }),
      /** Heap size of the process that evaluates expressions. */
      'heap-bytes': size({ default: '256 MiB', shrinksTo: '64 MiB', fullFrom: '512 MiB', min: '64 MiB', max: '4 GiB' }),
    })
    .prefault({}),
  pull: z
    .strictObject({
      /** Messages that were read ahead for the next calls of Pull. */
      'cache-bytes': size({ default: '64 MiB', shrinksTo: '8 MiB', min: '8 MiB', max: '16 GiB' }),
    })
    .prefault({}),
  keys: z
    .strictObject({
      /** The cache from which readers of some keys get recent records. */
      'cache-bytes': size({ default: '256 MiB', shrinksTo: '8 MiB', min: '1 MiB', max: '16 GiB' }),
      /** How many of a topic's newest records are searched for a reader's last ones, if its brokers have no key index. */
      'search-records': count({ default: 2_000_000, shrinksTo: 60_000, min: 1, max: 1_000_000_000 }),
    })
    .prefault({}),
  load: z
    .strictObject({
      /** Bulk loads in progress. Each needs up to about 20 MiB. */
      concurrent: count({ default: 16, shrinksTo: 2, fullFrom: '256 MiB', min: 1, max: 1_000 }),
      /** Size of one row or batch of a load's input, and of the record that it becomes. */
      'row-bytes': size({ default: '2 MiB', min: '1 KiB', max: '3 MiB' }),
      /** How long a load may be silent before the gateway drops its unfinished row and ends its stream. */
      'idle-ms': duration({ default: '60s', min: '100ms', max: '60min' }),
      /** How long an interrupted write can be replayed. Brokers remember a producer for 24 hours. */
      'replay-ms': duration({ default: '23h', min: 0, max: '23h' }),
    })
    .prefault({}),
  memory: memorySettings,
  tracing: tracingSettings,
  log: z.strictObject({ level: z.enum(logLevels).default('info') }),
});

export type GatewayConfig = z.output<typeof gatewaySchema>;
