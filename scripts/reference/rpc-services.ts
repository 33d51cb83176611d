/** Renders the page of each service that applications call, with its calls and their fields, and the page of shared types. */
import assert from 'node:assert/strict';
import type { DescMessage, DescMethod } from '@bufbuild/protobuf';
import { traitsOf } from '@fleetmq/rpc';
import { code, page, table } from './markdown.ts';
import { nodesOf, permissionOf } from './rpc-access.ts';
import { loadContract, type ProtoType, servicePagePath, sharedPagePath } from './rpc-contract.ts';
import { listenersOf } from './rpc-listeners.ts';
import { PageText } from './rpc-text.ts';

export async function servicePage(typeName: string): Promise<string> {
  const contract = await loadContract();
  const service = contract.service(typeName);
  const text = new PageText(contract, servicePagePath(typeName));
  const source = `proto/${service.file.proto.name}`;
  const blocks = [
    text.comment(service),
    `Its full name is ${code(typeName)}, and ${text.link(code(source), source)} declares it.
[RPCs](../rpcs.md) explains the listeners and permissions, and the header that curl needs.`,
  ];
  for (const method of service.methods) {
    blocks.push(`## ${method.name}`, text.comment(method), summaryOf(method, text));
    for (const type of contract.typesOf(method)) blocks.push(`### ${type.name}`, ...typeBlocks(type, text));
  }
  return checked(page(service.name, `${source}, and the tables of rules, methods and listeners`, blocks));
}

export async function sharedTypesPage(): Promise<string> {
  const contract = await loadContract();
  const text = new PageText(contract, sharedPagePath);
  const blocks = [
    'The [RPCs](../rpcs.md) use these messages and enums, which are declared outside the files of their services.',
  ];
  const types = contract.typesOf('shared').toSorted((left, right) => (left.name < right.name ? -1 : 1));
  for (const type of types) {
    blocks.push(`## ${type.name}`, `Its full name is ${code(type.typeName)}.`, ...typeBlocks(type, text));
  }
  return checked(page('Shared RPC types', 'proto/', blocks));
}

function summaryOf(method: DescMethod, text: PageText): string {
  const { clientStreaming, serverStreaming } = method.proto;
  const lines = [
    `- **Request:** ${clientStreaming ? 'a stream of ' : ''}${text.typeName(method.input)}`,
    `- **Response:** ${serverStreaming ? 'a stream of ' : ''}${text.typeName(method.output)}`,
    `- **Served by:** ${listenersOf(method).join(', ')}`,
    `- **Permission:** ${permissionOf(method)}`,
  ];
  if (nodesOf(method) !== '') lines.push(`- **Nodes:** ${nodesOf(method)}`);
  if (traitsOf(method).hasRetryPolicy) lines.push('- **Retried by:** the [service config](../grpc.md#retry-policies)');
  return lines.join('\n');
}

function typeBlocks(type: ProtoType, text: PageText): string[] {
  if (type.kind === 'message') return [text.comment(type), ...fieldBlocks(type, text)];
  const rows = type.values.map((value) => [code(value.name), String(value.number), text.cell(value)]);
  return [text.comment(type), table(['Value', 'Number', 'Description'], rows)];
}

function fieldBlocks({ fields, oneofs }: DescMessage, text: PageText): string[] {
  if (fields.length === 0) return ['It has no fields.'];
  const rows = fields.map((field) => [code(field.name), text.fieldType(field), text.cell(field)]);
  const blocks = [table(['Field', 'Type', 'Description'], rows)];
  for (const oneof of oneofs) {
    const names = oneof.fields.map(({ name }) => code(name)).join(', ');
    blocks.push(`The oneof ${code(oneof.name)} holds at most one of ${names}. ${text.comment(oneof)}`);
  }
  return blocks;
}

/** Links lead to a heading by its name, so two equal headings would send some readers to the wrong one. */
function checked(markdown: string): string {
  const headings: string[] = markdown.toLowerCase().match(/(?<=^#+ ).*/gm) ?? [];
  const repeated = headings.filter((heading, index) => headings.indexOf(heading) !== index);
  assert.deepEqual(repeated, [], 'a page of the RPC reference has two headings with the same name');
  return markdown;
}
