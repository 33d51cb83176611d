/** A secured `fleetmq server` with default settings, and a backend that is logged in to it. */
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Client, connect } from '@fleetmq/client/node';
import { withNodeOptions } from '../processes.ts';
import type { SuiteOptions } from '../suite.ts';
import { type SingleNode, startSingleNode } from '../targets/single-node.ts';

export interface SecuredServer extends AsyncDisposable {
  readonly node: SingleNode;
  readonly url: string;
  readonly tls: Readonly<Record<'ca' | 'cert' | 'key', string>>;
  readonly backend: Client;
}

export async function startSecuredServer(options: SuiteOptions, name: string): Promise<SecuredServer> {
  const folder = join(options.folder, name);
  await mkdir(folder);
  await using stack = new AsyncDisposableStack();
  const start = () => startSingleNode(folder, ['--security.mode=secured']);
  const node = stack.use(await withNodeOptions(options.serverNodeOptions, start));
  const read = (file: string) => readFile(join(folder, 'data', 'security', file), 'utf8');
  const tls = { ca: await read('ca.crt'), cert: await read('gateway.crt'), key: await read('gateway.key') };
  const url = node.url.replace('http:', 'https:');
  const auth = { username: 'admin', password: (await read('admin.password')).trim() };
  const backend = stack.use(await connect({ url, tls: { ca: tls.ca }, auth }));
  const opened = stack.move();
  return { node, url, tls, backend, [Symbol.asyncDispose]: () => opened.disposeAsync() };
}

/** Returns a token for reading these keys. */
export async function tokenFor(
  { backend }: SecuredServer,
  subject: string,
  topic: string,
  keys: readonly string[],
): Promise<string> {
  const scope = keys.map((key) => ({ operation: 'READ', resourceType: 'key', resourceName: topic, key }) as const);
  return (await backend.createToken({ subject, scope })).token;
}
