/** Compiles proto/ with its comments, which the descriptors in gen/ lack, and decides which page has each message and enum. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  createFileRegistry,
  type DescEnum,
  type DescMessage,
  type DescMethod,
  type DescService,
  type FileRegistry,
  fromBinary,
} from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import { runTool } from '../tools.ts';
import { clientServices, listenersByService } from './rpc-listeners.ts';

export type ProtoType = DescMessage | DescEnum;

/** No call names these, because they arrive in a trailer. */
const errorDetails = ['rustmq.common.ErrorResponse', 'rustmq.common.RpcStatus'];
/** The page of errors lists its values. */
export const errorCodeType = 'rustmq.common.ErrorCode';
export const sharedPagePath = 'docs/reference/rpcs/types.md';

/** For example, `rustmq.client.QueueService` has the page queue.md. */
export function servicePagePath(typeName: string): string {
  const name = typeName.replace(/^.*\.|Service$/g, '');
  return `docs/reference/rpcs/${name.toLowerCase()}.md`;
}

export class Contract {
  readonly #registry: FileRegistry;
  /** A type follows the first call that uses it, among those of its own file. It is shared if there is no such call. */
  readonly #owners = new Map<ProtoType, DescMethod | 'shared'>();

  constructor(registry: FileRegistry) {
    this.#registry = registry;
    const services = [...registry].filter((each) => each.kind === 'service');
    for (const { typeName } of services) {
      const isListed = typeName in listenersByService || typeName.startsWith('grpc.');
      assert.ok(isListed, `add ${typeName} to scripts/reference/rpc-listeners.ts`);
    }
    for (const method of clientServices.flatMap((name) => this.service(name).methods)) {
      for (const type of reachableFrom([method.input, method.output])) {
        const owner = this.#owners.get(type) ?? 'shared';
        if (owner === 'shared') this.#owners.set(type, type.file === method.parent.file ? method : 'shared');
      }
    }
    for (const name of errorDetails) this.#owners.set(registry.getMessage(name) as DescMessage, 'shared');
  }

  service(typeName: string): DescService {
    const service = this.#registry.getService(typeName);
    assert.ok(service, `proto/ has no service ${typeName}`);
    return service;
  }

  message(typeName: string): DescMessage | undefined {
    return this.#registry.getMessage(typeName);
  }

  /** The types that a page describes. */
  types(): ProtoType[] {
    return [...this.#owners.keys()];
  }

  typesOf(owner: DescMethod | 'shared'): ProtoType[] {
    return this.types().filter((type) => this.#owners.get(type) === owner);
  }

  /** Returns undefined for a type that no page describes. */
  pageOf(type: ProtoType): string | undefined {
    const owner = this.#owners.get(type);
    if (owner === undefined) return undefined;
    return owner === 'shared' ? sharedPagePath : servicePagePath(owner.parent.typeName);
  }
}

/** Each type precedes those of its fields. */
function reachableFrom(types: readonly ProtoType[], found = new Set<ProtoType>()): Set<ProtoType> {
  for (const type of types) {
    if (found.has(type) || type.typeName === errorCodeType || type.typeName.startsWith('google.')) continue;
    found.add(type);
    if (type.kind === 'enum') continue;
    const fieldTypes = type.fields.flatMap((field) => field.message ?? field.enum ?? []);
    reachableFrom(fieldTypes, found);
  }
  return found;
}

let compiled: Promise<Contract> | undefined;

export function loadContract(): Promise<Contract> {
  compiled ??= compile();
  return compiled;
}

async function compile(): Promise<Contract> {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-contract-'));
  const image = join(scratch.path, 'contract.binpb');
  const { code, output } = await runTool('buf', ['build', '--as-file-descriptor-set', '--output', image]);
  assert.equal(code, 0, output);
  return new Contract(createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync(image))));
}
