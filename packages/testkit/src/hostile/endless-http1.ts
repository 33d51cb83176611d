/**
 * Clients whose HTTP/1.1 headers never end: half go silent, and the rest send ten bytes per second. The server must
 * respond with 408 and close the connection even while bytes keep arriving. Only the silent clients are sure to see the
 * response, because writing to a closed connection causes a reset that can discard it (RFC 9112, section 9.6).
 */
import net from 'node:net';
import { paced, type Tally, within } from './tally.ts';

/** The number of connections to each endpoint. */
export const http1Callers = 25;
/**
 * How long a connection may stay open after the last byte. It must be below the server's limit, or a server with only
 * an idle timeout would pass.
 */
const graceMs = 1_000;

interface Caller {
  readonly socket: net.Socket;
  readonly isSilent: boolean;
  /** Resolves on close with the response status, or else `write refused` or `no answer`. */
  readonly ending: Promise<string>;
}

/** Calls `address` (host:port) for `seconds`, and records how each connection ends. `door` labels the complaints. */
export async function endlessHttp1Headers(tally: Tally, door: string, address: string, seconds: number): Promise<void> {
  const callers = Array.from({ length: http1Callers }, (_, number) => beginHeaders(address, number % 2 === 0));
  tally.act(callers.length);
  await paced({ perSecond: 10, seconds }, () => {
    for (const { socket, isSilent } of callers) if (!isSilent && socket.writable) socket.write('a');
  });
  const endings = await Promise.all(callers.map(({ ending }) => within(ending, graceMs)));
  for (const [number, { socket, isSilent }] of callers.entries()) {
    const ending = endings[number] ?? 'kept';
    if (isSilent) tally.expect(`${door}: HTTP/1.1 headers that stop`, ending, ['408']);
    else tally.expect(`${door}: HTTP/1.1 headers that never end`, ending, ['408', 'write refused']);
    socket.destroy();
  }
}

function beginHeaders(address: string, isSilent: boolean): Caller {
  const { hostname, port } = new URL(`http://${address}`);
  const socket = net.connect(Number(port), hostname);
  let answer = '';
  let silence = 'no answer';
  socket.on('error', (error: NodeJS.ErrnoException) => {
    if (error.syscall === 'write') silence = 'write refused';
  });
  socket.on('data', (chunk) => {
    answer += chunk.toString('latin1');
  });
  socket.write('POST /x HTTP/1.1\r\nhost: x\r\nx-slow: ');
  const ending = new Promise<string>((resolve) => socket.once('close', () => resolve(answer.split(' ')[1] ?? silence)));
  return { socket, isSilent, ending };
}
