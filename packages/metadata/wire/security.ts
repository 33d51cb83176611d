/** Converts the metadata log's security entries to and from protobuf messages. */
import { create, type Message } from '@bufbuild/protobuf';
import { type SecurityEntry as EntryMessage, SecurityEntrySchema } from '@fleetmq/gen/controller/security_state';
import type { AclOperation, ResourceType, SecurityEntry } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';

export function securityEntryToProto(entry: SecurityEntry): EntryMessage {
  switch (entry.kind) {
    case 'user': {
      const former = (entry.former ?? []).map((each) => ({
        ...each,
        version: BigInt(each.version),
        expiresAtMs: BigInt(each.expiresAtMs),
      }));
      return create(SecurityEntrySchema, {
        entry: { case: 'user', value: { ...entry, former, version: BigInt(entry.version) } },
      });
    }
    case 'acl': {
      const value = { ...entry, partitions: [...(entry.partitions ?? [])], sequence: BigInt(entry.sequence) };
      return create(SecurityEntrySchema, { entry: { case: entry.partitions ? 'partitionAcl' : 'acl', value } });
    }
    case 'quota': {
      const produceBytesPerSecond = BigInt(entry.produceBytesPerSecond);
      const consumeBytesPerSecond = BigInt(entry.consumeBytesPerSecond);
      const value = { ...entry, produceBytesPerSecond, consumeBytesPerSecond };
      return create(SecurityEntrySchema, { entry: { case: 'quota', value } });
    }
    case 'token-key': {
      const value = { ...entry, createdAtMs: BigInt(entry.createdAtMs) };
      return create(SecurityEntrySchema, { entry: { case: 'tokenKey', value } });
    }
    case 'revocation': {
      const value = { ...entry, expiresAtMs: BigInt(entry.expiresAtMs) };
      return create(SecurityEntrySchema, { entry: { case: 'revocation', value } });
    }
    case 'subject-revocation': {
      const value = { ...entry, version: BigInt(entry.version), expiresAtMs: BigInt(entry.expiresAtMs) };
      return create(SecurityEntrySchema, { entry: { case: 'subjectRevocation', value } });
    }
  }
}

/** Throws UNSUPPORTED_VERSION for a kind of entry that this version does not know. */
export function securityEntryFromProto({ entry }: EntryMessage): SecurityEntry {
  switch (entry.case) {
    case 'user': {
      const { former: messages, sha512, ...fields } = fieldsOf(entry.value);
      const former = messages.map(({ sha512, ...each }) => ({
        ...fieldsOf(each),
        ...(sha512 && { sha512: fieldsOf(sha512) }),
        version: Number(each.version),
        expiresAtMs: Number(each.expiresAtMs),
      }));
      return {
        kind: 'user',
        ...fields,
        ...(sha512 && { sha512: fieldsOf(sha512) }),
        version: Number(fields.version),
        ...(former.length > 0 && { former }),
      };
    }
    case 'acl':
    case 'partitionAcl': {
      const { partitions, ...fields } = fieldsOf(entry.value);
      return {
        kind: 'acl',
        ...fields,
        ...(entry.case === 'partitionAcl' && { partitions }),
        operation: entry.value.operation as AclOperation,
        resourceType: entry.value.resourceType as ResourceType,
        sequence: Number(entry.value.sequence),
      };
    }
    case 'quota':
      return {
        kind: 'quota',
        ...fieldsOf(entry.value),
        produceBytesPerSecond: Number(entry.value.produceBytesPerSecond),
        consumeBytesPerSecond: Number(entry.value.consumeBytesPerSecond),
      };
    case 'tokenKey':
      return { kind: 'token-key', ...fieldsOf(entry.value), createdAtMs: Number(entry.value.createdAtMs) };
    case 'revocation':
      return { kind: 'revocation', ...fieldsOf(entry.value), expiresAtMs: Number(entry.value.expiresAtMs) };
    case 'subjectRevocation': {
      const { principal, subject, version, expiresAtMs } = entry.value;
      return {
        kind: 'subject-revocation',
        principal,
        subject,
        version: Number(version),
        expiresAtMs: Number(expiresAtMs),
      };
    }
    case undefined:
      throw new DomainError(
        'UNSUPPORTED_VERSION',
        'the metadata has a security entry of an unknown kind: upgrade this node',
      );
  }
}

/** Copies the bytes fields, which are views of a receive buffer or of a whole snapshot. */
function fieldsOf<Value extends Message>({ $typeName, $unknown, ...fields }: Value): Omit<Value, keyof Message> {
  const copied = Object.entries(fields).map(([name, value]) => [
    name,
    value instanceof Uint8Array ? Uint8Array.from(value) : value,
  ]);
  return Object.fromEntries(copied);
}
