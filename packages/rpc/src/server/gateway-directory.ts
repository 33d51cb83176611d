/** GatewayDirectoryService, through which gateways learn of each other. They have no internal listener of their own. */
import { durationFromMs } from '@bufbuild/protobuf/wkt';
import { GatewayDirectoryService, type GatewayEntry } from '@fleetmq/gen/controller/gateways';
import { type Clock, DomainError } from '@fleetmq/shared';
import { type ServiceRoutes, typedRoutes } from '../call/routes.ts';

const gatewaysMax = 1_000;
const keptMs = 30_000;

export function gatewayDirectoryRoutes(clock: Clock): ServiceRoutes {
  /** By incarnation, with the longest silence first. */
  const entries = new Map<string, { readonly gateway: GatewayEntry; readonly atMs: number }>();
  return typedRoutes(GatewayDirectoryService, {
    announceGateway({ gateway }) {
      if (gateway === undefined) throw new DomainError('INVALID_REQUEST', 'gateway is required');
      const nowMs = clock.monotonicMs();
      if (!entries.get(gateway.incarnationId)?.gateway.stopping) {
        entries.delete(gateway.incarnationId);
        entries.set(gateway.incarnationId, { gateway, atMs: nowMs });
      }
      for (const [id, { atMs }] of entries)
        if (entries.size > gatewaysMax || nowMs - atMs >= keptMs) entries.delete(id);
      const ageOf = (atMs: number) => durationFromMs(Math.floor(nowMs - atMs));
      return { gateways: Array.from(entries.values(), (each) => ({ ...each.gateway, age: ageOf(each.atMs) })) };
    },
  });
}
