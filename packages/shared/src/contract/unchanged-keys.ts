/** Reads the Append condition UnchangedKeys (client/producer.proto), which a gateway authorizes and a leader checks. */

import { UnchangedKeysField } from '@fleetmq/gen/fields';
import { DomainError } from '../errors/errors.ts';
import { toLatin1 } from '../portable.ts';
import type { WireReader } from '../protobuf/bytes.ts';
import { readBytes, readMessage, readUint53, visitFields } from '../protobuf/fields.ts';

export interface UnchangedKeys {
  readonly offset: number;
  /** In the form of `toLatin1`. */
  readonly keys: readonly string[];
}

const keysMax = 1_000;

/** Throws INVALID_REQUEST. */
export function readUnchangedKeys(outer: WireReader): UnchangedKeys {
  let offset = 0;
  const keys: string[] = [];
  visitFields(readMessage(outer, 'unchanged_keys'), (field, reader) => {
    if (field === UnchangedKeysField.offset) offset = readUint53(reader, 'offset');
    else if (field === UnchangedKeysField.keys && keys.length <= keysMax)
      keys.push(toLatin1(readBytes(reader, 'keys')));
  });
  if (keys.length > 0 && keys.length <= keysMax) return { offset, keys };
  throw new DomainError('INVALID_REQUEST', `unchanged_keys needs 1 to ${keysMax} keys`);
}
