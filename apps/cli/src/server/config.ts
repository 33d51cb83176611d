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
  .optional();

const clusterAddress = setting.host.refine(
  (host) => (isIPv6(host) || /^[\w.-]+$/.test(host)) && !/^[0.:]+$|%/.test(host),
  'expected the IP address or DNS name at which the other machines reach this one, without a scheme or port',
);

const ownSchema = z.strictObject({
  /** With this, the server is one machine of a cluster, or can become the first. */
  cluster: z.strictObject({ address: clusterAddress.optional() }).prefault({}),
  /** The output of `fleetmq cluster invite`. It is not needed once the server has joined. */
  'join-file': z.string().min(1).optional(),
  /** Makes this the cluster's only server and exits. For use when most of the others are permanently lost. */
  quorum: z.strictObject({ recover: z.boolean().default(false) }).prefault({}),
  data: z.strictObject({
    /** Holds `controller-ID`, `broker-ID`, in secured mode `security`, and in a cluster `cluster.json`. */
    folder: z.string().min(1).default('./data/server'),
  }),
  listen: z.strictObject({
    client: gatewayService.schema.shape.listen.shape.client,
    kafka: gatewayService.schema.shape.listen.shape.kafka,
    /** The gateway's ops listener. The broker's and the controller's use the same host, and ports 10 and 20 higher. */
    ops: z.strictObject({ host: setting.host.default('127.0.0.1'), port: setting.port.optional() }),
  }),
  security: z.strictObject({
    /** See `securityOf` for when it may be omitted. */
    mode: z.enum(['open', 'secured']).optional(),
    tls: z.strictObject({
      /** The DNS names and IP addresses that clients connect to, besides loopback and the hosts in other settings. */
      hosts: setting.list(setting.host).default([]),
      ca: ownCertificates,
      cert: ownCertificates,
      key: ownCertificates,
    }),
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
