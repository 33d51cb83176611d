/** The AdminService calls that check and change the schemas of topics. */
import type { ServiceImpl } from '@connectrpc/connect';
import type { AdminService } from '@fleetmq/gen/controller/admin';
import type { MetadataImage } from '@fleetmq/metadata';
import { definitionFromProto, schemaSummaryToProto } from '@fleetmq/metadata/wire';
import type { SchemaAdmin } from '../shell/metadata/schema-admin.ts';
import { findingToProto } from '../wire/schemas.ts';

export interface SchemaCallsOptions {
  readonly image: () => MetadataImage;
  readonly schemas: SchemaAdmin;
}

type SchemaCalls = Pick<ServiceImpl<typeof AdminService>, 'setSchema' | 'checkSchema' | 'deleteSchema'>;

export function schemaCalls({ image, schemas }: SchemaCallsOptions): SchemaCalls {
  return {
    async setSchema({ name, definition, force }, { signal }) {
      const { schema, isUnchanged, findings } = await schemas.set(name, definitionFromProto(definition), force, signal);
      return {
        schema: schemaSummaryToProto(schema),
        unchanged: isUnchanged,
        findings: findings.map(findingToProto),
        metadataVersion: BigInt(image().version),
      };
    },
    async checkSchema({ name, definition }, { signal }) {
      const { topic, isUnchanged, findings } = await schemas.check(name, definitionFromProto(definition), signal);
      const newestVersion = topic.schemas?.at(-1)?.version ?? 0;
      return { findings: findings.map(findingToProto), unchanged: isUnchanged, newestVersion };
    },
    async deleteSchema({ name, schemaVersion }, { signal }) {
      await schemas.delete(name, schemaVersion, signal);
      return { metadataVersion: BigInt(image().version) };
    },
  };
}
