/** The fields and wording that ACLs, access checks and token scopes share. */
import { formatPartitionRanges, parsePartitionRange } from '@fleetmq/client/formats';
import type { AclListing, Grant, Operation, ResourceType } from '@fleetmq/client/web';
import { useState } from 'preact/hooks';
import { Field, type FormValues, Select } from '../ui/form.tsx';

const operations: readonly Operation[] = [
  'READ',
  'WRITE',
  'CREATE',
  'DELETE',
  'ALTER',
  'DESCRIBE',
  'DESCRIBE_CONFIGS',
  'ALTER_CONFIGS',
  'IDEMPOTENT_WRITE',
  'ALL',
];
const resourceTypes: readonly ResourceType[] = ['topic', 'group', 'transactional_id', 'cluster', 'user', 'token'];

const roleFields = {
  topic: { label: 'Topic', required: true },
  group: { label: 'Group', placeholder: 'None' },
  transactional_id: { label: 'Transactional ID', placeholder: 'None' },
} as const;

/** The command line's `--producer` and `--consumer`. READ and WRITE imply DESCRIBE. */
const roles: Partial<Record<string, { operation: Operation; types: (keyof typeof roleFields)[] }>> = {
  Producer: { operation: 'WRITE', types: ['topic', 'transactional_id'] },
  Consumer: { operation: 'READ', types: ['topic', 'group'] },
};

type Access = Omit<Grant, 'prefixed'> & { resourceName: string };

/** `suffix` tells several grants in one form apart. An access check names one resource, so it has no `isPattern`. */
export function GrantFields({ suffix = '', isPattern = true }: { suffix?: string; isPattern?: boolean }) {
  const [operation, setOperation] = useState('READ');
  const hint = isPattern && 'A name, prefix* or *';
  return (
    <div class="fields">
      <Select
        label="Operation"
        name={`operation${suffix}`}
        options={[...Object.keys(roles), ...(isPattern ? operations : operations.slice(0, -1))]}
        selected={operation}
        onChange={setOperation}
        hint={roles[operation] ? `${roles[operation].operation} on each of these` : 'Or Producer or Consumer'}
      />
      {roles[operation]?.types.map((type) => (
        <Field key={type} name={type + suffix} hint={hint} {...roleFields[type]} />
      )) ?? (
        <>
          <Select label="Resource type" name={`type${suffix}`} options={resourceTypes} />
          <Field label="Resource name" name={`resource${suffix}`} hint={hint} />
        </>
      )}
      <Field label="Partitions" name={`partitions${suffix}`} placeholder="All" hint="Of a topic, such as 0-3,7" />
    </div>
  );
}

/** Reads the fields as they are, for an access check. */
export function accessesOf(values: FormValues, suffix = ''): Access[] {
  const operation = values.text(`operation${suffix}`) as Operation;
  const role = roles[operation];
  const partitions = parsePartitions(values.text(`partitions${suffix}`));
  if (role === undefined) {
    const resourceType = values.text(`type${suffix}`) as ResourceType;
    return [{ operation, resourceType, resourceName: values.text(`resource${suffix}`), partitions }];
  }
  return role.types
    .map((resourceType) => ({
      operation: role.operation,
      resourceType,
      resourceName: values.text(resourceType + suffix),
      partitions: resourceType === 'topic' ? partitions : undefined,
    }))
    .filter(({ resourceName }) => resourceName !== '');
}

function parsePartitions(text: string): number[] | undefined {
  if (text === '') return undefined;
  return text.split(',').flatMap((item) => {
    const range = parsePartitionRange(item.trim());
    if (range === undefined) throw new Error(`Invalid partition "${item}": expected a number or a range such as 0-5.`);
    return range;
  });
}

/** Reads the fields as rules, in which a trailing star makes the name a prefix. */
export function grantsOf(values: FormValues, suffix = ''): Grant[] {
  return accessesOf(values, suffix).map((access) => {
    const prefixed = /.\*$/s.test(access.resourceName);
    return { ...access, prefixed, resourceName: prefixed ? access.resourceName.slice(0, -1) : access.resourceName };
  });
}

export function resourceText({ resourceType, resourceName, prefixed, partitions }: Grant): string {
  const extent = partitions === undefined ? '' : ` ${formatPartitionRanges(partitions)}`;
  return resourceType === 'cluster' ? 'the cluster' : `${resourceType} ${resourceName}${prefixed ? '*' : ''}${extent}`;
}

export function aclText(acl: AclListing): string {
  const host = acl.host === '*' ? '' : ` from ${acl.host}`;
  return `${acl.allow ? 'allow' : 'deny'} ${acl.principal} to ${acl.operation} ${resourceText(acl)}${host}`;
}
