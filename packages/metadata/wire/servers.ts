/** Converts the registry of servers between `controller/servers.proto` and its image. */
import { create } from '@bufbuild/protobuf';
import { type ServerRegistryState, ServerRegistryStateSchema, type ServerState } from '@fleetmq/gen/controller/servers';
import type { ServerImage, ServerRegistry } from '@fleetmq/metadata';
import { type BrokerId, DomainError, toSafeInteger } from '@fleetmq/shared';

export function registryToProto(registry: ServerRegistry): ServerRegistryState {
  return create(ServerRegistryStateSchema, {
    ...registry,
    servers: [...registry.servers],
    invitations: registry.invitations.map(({ origin, ...each }) => ({
      ...each,
      expiresAtMs: BigInt(each.expiresAtMs),
      ...(origin && { origin: { ...origin, creatorVersion: BigInt(origin.creatorVersion) } }),
    })),
  });
}

export function registryFromProto(message: ServerRegistryState): ServerRegistry {
  const { revision, nextId, hasGrown } = message;
  const invitations = message.invitations.map(({ secretHash, expiresAtMs, serverId, origin }) => ({
    secretHash,
    expiresAtMs: toSafeInteger<number>(expiresAtMs, 'expiry of an invitation'),
    serverId,
    ...(origin && {
      origin: {
        creator: origin.creator,
        creatorVersion: toSafeInteger<number>(origin.creatorVersion, 'version of a user'),
        authorityHash: origin.authorityHash,
      },
    }),
  }));
  return { revision, servers: message.servers.map(serverFromProto), nextId, invitations, hasGrown };
}

function serverFromProto({ serverId, host, port, machineHash, state }: ServerState): ServerImage {
  if (state !== 'joining' && state !== 'member' && state !== 'leaving') {
    throw new DomainError('INVALID_REQUEST', `there is no server state "${state}"`);
  }
  return { serverId: serverId as BrokerId, host, port, machineHash, state };
}
