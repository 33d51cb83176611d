/**
 * Clients whose HTTP/1.1 headers never end: half go silent, and the rest send ten bytes per second. The server must
 * respond with 408 and close the connection even while bytes keep arriving. Only the silent clients are sure to see the
 * response, because writing to a closed connection causes a reset that can discard it (RFC 9112, section 9.6).
 */
import net from 'node:net';
import { repeatUntil, type Tally } from './tally.ts';

/** The number of connections to each endpoint. */
export const http1Callers = 25;

interface Caller {
  readonly socket: net.Socket;
  readonly isSilent: boolean;
  /** Once the connection is closed: the response status, or else `write refused` or `no answer`. */
  ending: string | undefined;
}

/**
 * Calls `address` (host:port), and records how each connection ends. `door` labels the complaints. The bytes never stop, so a
 * server with only an idle timeout keeps half of the connections.
 */
export async function endlessHttp1Headers(
  tally: Tally,
  door: string,
  address: string,
  giveUpMs?: number,
): Promise<void> {
  const callers = Array.from({ length: http1Callers }, (_, number) => beginHeaders(address, number % 2 === 0));
  tally.act(callers.length);
  const writeByte = (): void => {
    for (const { socket, isSilent } of callers) if (!isSilent && socket.writable) socket.write('a');
  };
  await repeatUntil(() => callers.every(({ ending }) => ending !== undefined), writeByte, giveUpMs);
  for (const { socket, isSilent, ending = 'kept' } of callers) {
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
  const caller: Caller = { socket, isSilent, ending: undefined };
  socket.once('close', () => {
    caller.ending = answer.split(' ')[1] ?? silence;
  });
  return caller;
}
