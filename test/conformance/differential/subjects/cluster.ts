/** Discovery, logins on a listener that needs none, and the administration of ACLs. */
import {
  ApiVersions,
  apis,
  CreateAcls,
  DeleteAcls,
  DescribeAcls,
  DescribeCluster,
  FindCoordinator,
  SaslAuthenticate,
  SaslHandshake,
} from '@fleetmq/kafka/messages';
import { settle } from '../topics.ts';

export async function discovery(s) {
  const served = Object.values(apis).map(({ key }) => key);
  await s.each({ versions: 'test', 'invalid software name': 'a b' }, (clientSoftwareName) =>
    s.call(
      ApiVersions,
      { clientSoftwareName, clientSoftwareVersion: '1' },
      s.version(ApiVersions),
      ({ errorCode, apiKeys }) => ({
        errorCode,
        apiKeys: apiKeys.filter(({ apiKey }) => served.includes(apiKey)),
      }),
    ),
  );
  await s.each({ brokers: 1, controllers: 2, 'unknown endpoints': 9 }, (endpointType) =>
    s.call(DescribeCluster, { endpointType, includeClusterAuthorizedOperations: s.pick(true, false) }),
  );
  await s.each(
    { coordinators: ['a', 'b', 'a'], 'no keys': [], 'empty key': [''], 'long key': ['x'.repeat(300)] },
    (coordinatorKeys) => s.call(FindCoordinator, { keyType: s.int(0, 1), key: coordinatorKeys[0], coordinatorKeys }),
  );
  await s.case('unknown key type', () => s.call(FindCoordinator, { keyType: 9, key: 'a', coordinatorKeys: ['a'] }));
}

export async function login(s) {
  await s.each({ plain: 'PLAIN', unknown: 'OTHER' }, (mechanism) => s.call(SaslHandshake, { mechanism }));
  await s.call(SaslAuthenticate, { authBytes: Buffer.from('\0alice\0secret') });
}

export async function acls(s) {
  const [any, match, literal, prefixed] = [1, 2, 3, 4];
  await s.each(
    {
      topic: { operation: s.int(2, 8), permissionType: s.int(2, 3) },
      group: { resourceType: 3 },
      'transactional ID': { resourceType: 5, operation: 4 },
      cluster: { resourceType: 4, resourceName: 'kafka-cluster', operation: 7 },
      'wrong cluster name': { resourceType: 4, operation: 7 },
      prefix: { resourcePatternType: prefixed },
      wildcard: { resourceName: '*' },
      host: { host: '127.0.0.1' },
      'operation on settings': { operation: s.int(10, 11) },
      'empty name': { resourceName: '' },
      'principal without a type': { principal: s.name() },
    },
    async (fields) => {
      const acl = {
        resourceType: 2,
        resourceName: s.name(),
        resourcePatternType: literal,
        principal: `User:${s.name()}`,
        host: '*',
        operation: 3,
        permissionType: 3,
        ...fields,
      };
      const all = {
        resourceTypeFilter: any,
        resourceNameFilter: null,
        patternTypeFilter: any,
        principalFilter: acl.principal,
        hostFilter: null,
        operation: any,
        permissionType: any,
      };
      await s.call(CreateAcls, { creations: s.pick([acl], [acl, acl]) });
      await settle(s);
      for (const patternTypeFilter of [any, match, literal, prefixed]) {
        const resourceNameFilter = s.pick(null, acl.resourceName, `${acl.resourceName}x`);
        await s.call(DescribeAcls, { ...all, patternTypeFilter, resourceNameFilter, operation: s.pick(any, 3) });
      }
      await s.call(DeleteAcls, { filters: [all] });
    },
  );
}
