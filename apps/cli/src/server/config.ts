/**
 * The settings of `fleetmq server`: a few of its own, and those of the three services. A setting that several services
 * have applies to all of them. Settings that connect nodes to each other are left out, because the server assigns them.
 */

import { isIPv6 } from 'node:net';
import { brokerService } from '@fleetmq/broker/service';
import { controllerService } from '@fleetmq/controller/service';
import { gatewayService } from '@fleetmq/gateway/service';
import { type ConfigSchema, listSettings, loadConfig, setting, valueAt } from '@fleetmq/shared/node';
import { z } from 'zod';

const ownCertificates = z
  .never('the server issues its own certificates: to show clients another, set listen.client.tls-cert and tls-key')
  .optional()
  .describe(
    'Refused, because the server issues its own certificates. To show clients another, set `listen.client.tls-cert` ' +
      'and `tls-key`.',
  );

const clusterAddress = setting.host.refine(
  (host) => (isIPv6(host) || /^[\w.-]+$/.test(host)) && !/^[0.:]+$|%/.test(host),
  'expected the IP address or DNS name at which the other machines reach this one, without a scheme or port',
);

const ownSchema = z.strictObject({
  cluster: z
    .strictObject({
      address: clusterAddress
        .optional()
        .describe(
          'Makes the server one machine of a [cluster](docs/operating/servers.md), or lets it become the first. It ' +
            'is the IP address or DNS name at which the other servers reach this one.',
        ),
    })
    .prefault({}),
  'join-file': z
    .string()
    .min(1)
    .optional()
    .describe('The file with the output of `fleetmq cluster invite`. It is not needed once the server has joined.'),
  quorum: z
    .strictObject({
      recover: z
        .boolean()
        .default(false)
        .describe(
          "[Makes this the cluster's only server](docs/operating/servers.md#two-of-three-servers-are-lost), then " +
            'exits. Use it when most of the others are permanently lost.',
        ),
    })
    .prefault({}),
  data: z.strictObject({
    folder: z
      .string()
      .min(1)
      .default('./data/server')
      .describe(
        'Holds the data directories `controller-ID` and `broker-ID`, in secured mode `security`, and in a cluster ' +
          '`cluster.json`.',
      ),
  }),
  listen: z.strictObject({
    client: gatewayService.schema.shape.listen.shape.client,
    kafka: gatewayService.schema.shape.listen.shape.kafka,
    ops: z.strictObject({
      host: setting.host
        .default('127.0.0.1')
        .describe('The address that the ops listeners of all three services bind to.'),
      port: setting.port
        .optional()
        .describe(
          "The port of the gateway's ops listener. The broker's and the controller's are 10 and 20 higher. By " +
            'default, it is 9 higher than `listen.client.port`.',
        ),
    }),
  }),
  security: z.strictObject({
    mode: z
      .enum(['open', 'secured'])
      .optional()
      .describe(
        'Defaults to `open`, but is required if `listen.client.host` or `listen.kafka.host` is not loopback, or the ' +
          'directory has ever run in secured mode. With `cluster.address`, it is required for an open cluster, and ' +
          'for a first server that has not run in secured mode yet.',
      ),
    tls: z.strictObject({
      hosts: setting
        .list(setting.host)
        .default([])
        .describe(
          'The DNS names and IP addresses that clients connect to, besides loopback, `listen.client.host`, ' +
            '`listen.kafka.host` and the hosts in `kafka.advertise`.',
        ),
      ca: ownCertificates,
      cert: ownCertificates,
      key: ownCertificates,
    }),
    'confirm-open': controllerService.schema.shape.security.shape['confirm-open'],
    bootstrap: controllerService.schema.shape.security.shape.bootstrap,
  }),
  log: gatewayService.schema.shape.log,
});

const assigned = /^(node|controllers|quorum\.(peers|join)|advertise|listen\.internal)$/;

// The broker comes first so that its `limits.partitions` is the default: the cluster cannot hold more than its only broker.
export const serverSchema = merge([
  ownSchema,
  brokerService.schema,
  gatewayService.schema,
  controllerService.schema,
]) as typeof ownSchema;

export type ServerConfig = z.output<typeof serverSchema>;

/** One service's configuration: the server's values for the settings that it has, overridden by `flags`. */
export function configFor<Schema extends ConfigSchema>(
  schema: Schema,
  config: ServerConfig,
  flags: readonly string[],
): z.output<Schema> {
  const shared = listSettings(schema, '').flatMap(({ key, path }) => {
    const value = valueAt(config, path);
    return value === undefined ? [] : `--${key}=${value}`;
  });
  return loadConfig({ schema, flags: [...shared, ...flags] }).config;
}

/** Merges sections recursively. If several define a setting, the first definition wins. */
function merge(sections: readonly ConfigSchema[], prefix = ''): ConfigSchema {
  const names = new Set(sections.flatMap(({ shape }) => Object.keys(shape)));
  const entries = [...names]
    .filter((name) => !assigned.test(prefix + name))
    .map((name) => {
      const types = sections.flatMap(({ shape }): z.ZodType => shape[name] ?? []);
      const subsections = types
        .map((type) => (type instanceof z.ZodPrefault ? type.unwrap() : type))
        .filter((type) => type instanceof z.ZodObject);
      return [name, subsections.length > 0 ? merge(subsections, `${prefix}${name}.`) : types[0]];
    });
  return z.strictObject(Object.fromEntries(entries));
}
