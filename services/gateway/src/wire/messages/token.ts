/** Converts MessageService's CreateTokenRequest to that of AuthService. An empty field must never widen a grant. */
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { type CreateTokenRequest, CreateTokenRequestSchema, type GrantSchema } from '@fleetmq/gen/client/auth';
import type { KeyGrant, CreateTokenRequest as TokenRequest } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { isTopicName } from '@fleetmq/shared';
import { invalid } from '../../domain/messages/publish.ts';

/** Throws INVALID_REQUEST. AuthService checks the rest, and refuses an empty subject. */
export function readTokenRequest({ subject, grants, lifetime }: TokenRequest): CreateTokenRequest {
  const scope = grants.map((grant, index) => grantOf(grant, `grants[${index}]`));
  return create(CreateTokenRequestSchema, { subject, scope, lifetime });
}

function grantOf(grant: KeyGrant, field: string): MessageInitShape<typeof GrantSchema> {
  const { operation, topic, key, keyPrefix, keysFrom, keySeparator, allKeys } = grant;
  if (!isTopicName(topic))
    throw invalid(`${field}.topic is ${JSON.stringify(topic.slice(0, 80))}, expected the name of a topic or queue`);
  if ([key, keyPrefix, keysFrom, allKeys].filter(Boolean).length !== 1)
    throw invalid(`${field} needs exactly one of key, key_prefix, keys_from and all_keys, which must not be empty`);
  // On a whole topic, the others would let an end user delete or configure it.
  if (allKeys && !['READ', 'WRITE'].includes(operation.toUpperCase()))
    throw invalid(`${field} has all_keys, which allows only the operations READ and WRITE`);
  return {
    operation,
    resourceType: allKeys ? 'topic' : 'key',
    resourceName: topic,
    key: key || undefined,
    keyPrefix: keyPrefix || undefined,
    keysFrom: keysFrom || undefined,
    keySeparator: keySeparator || undefined,
  };
}
