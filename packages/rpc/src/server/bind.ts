/**
 * Binds a listener's socket, and limits what Linux buffers for each of its connections.
 *
 * By default, Linux takes up to 4 MB from a connection whose peer does not read. No budget of ours counts that memory, although a
 * container's limit does. Linux also takes more only once a third of it has left, so a slow reader would seem to have stopped.
 * TCP_NOTSENT_LOWAT limits only the bytes that are not in flight yet, so it does not lower the rate of a long, fast link.
 *
 * Node has no function for this option, and `node:ffi` is experimental, so the plain path leaves the kernel's default.
 * Source: tcp_notsent_lowat in Linux's Documentation/networking/ip-sysctl.rst.
 */
import { lookup } from 'node:dns/promises';
import { BoundSocket } from 'node:net';
import { assert } from '@fleetmq/shared';
import { isTestedNode } from '../tested-node.ts';

const ipprotoTcp = 6;
const tcpNotsentLowat = 25;

/** Accepted connections inherit `unsentBytesMax`, which may be infinite. */
export async function bind(host: string, port: number, unsentBytesMax: number): Promise<BoundSocket> {
  const { address } = await lookup(host);
  const socket = new BoundSocket({ host: address, port });
  const canLimit = isTestedNode && process.platform === 'linux' && Number.isFinite(unsentBytesMax);
  if (canLimit) setTcpOption(socket.fd(), tcpNotsentLowat, unsentBytesMax);
  return socket;
}

/** Does nothing if Node was built without `node:ffi`, or if the kernel lacks the option, as in some sandboxes. */
function setTcpOption(descriptor: number, name: number, value: number): void {
  assert(descriptor >= 0, 'a bound socket has a file descriptor on Linux');
  const setsockopt = { arguments: ['i32', 'i32', 'i32', 'buffer', 'u32'], return: 'i32' } as const;
  using library = loadFfi()?.dlopen(null, { setsockopt });
  const bytes = Buffer.from(Int32Array.of(value).buffer);
  library?.functions.setsockopt(descriptor, ipprotoTcp, name, bytes, bytes.length);
}

/** The test kit runs servers in an application's process, which must not get Node's warning about an experimental module. */
function loadFfi(): typeof import('node:ffi') | undefined {
  const { emitWarning } = process;
  process.emitWarning = (): void => undefined;
  try {
    return process.getBuiltinModule('node:ffi');
  } finally {
    process.emitWarning = emitWarning;
  }
}
