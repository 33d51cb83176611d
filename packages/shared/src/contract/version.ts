/**
 * The API version. The major version defines what calls mean, and a minor or patch difference never causes a rejection.
 */

import { ApiVersionField } from '@fleetmq/gen/fields';
import { DomainError } from '../errors/errors.ts';
import type { WireReader } from '../protobuf/bytes.ts';
import { readMessage, readUint32, visitFields } from '../protobuf/fields.ts';

/** The highest API version that this code supports. */
export const apiVersion = { major: 1, minor: 0, patch: 0 } as const;

/**
 * Throws UNSUPPORTED_VERSION for a major version above ours. 0 means that the version is absent, which implies 1.0.0.
 */
export function assertMajor(major: number): void {
  if (major <= apiVersion.major) return;
  throw new DomainError(
    'UNSUPPORTED_VERSION',
    `API version ${major} is not supported: this server supports 1.0.0 to ${apiVersion.major}.x`,
  );
}

/** Reads the `version` of a request (rustmq.common.ApiVersion) and checks it with `assertMajor`. */
export function readVersion(reader: WireReader): void {
  visitFields(readMessage(reader, 'version'), (field, value) => {
    if (field === ApiVersionField.major) assertMajor(readUint32(value, 'version.major'));
  });
}
