export type { SchemaDefinition, SchemaFinding, SchemaFormat } from './definition.ts';
