/** Local sockets for tests. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** An address that this process has just stopped listening on, so connections to it are refused. */
export async function closedAddress(): Promise<string> {
  const server = createServer();
  const address = await listen(server);
  await once(server.close(), 'close');
  return address;
}

/** A relay to `url` that overwrites the first byte of `marker` wherever it appears in a response. */
export async function corruptingRelay(url: string, marker: string): Promise<{ readonly address: string } & Disposable> {
  const server = createServer((front) => {
    const back = connect(Number(new URL(url).port), '127.0.0.1');
    for (const socket of [front, back]) socket.on('error', () => undefined);
    front.on('close', () => back.destroy()).pipe(back);
    back.on('data', (chunk: Buffer) => {
      if (chunk.includes(marker)) chunk[chunk.indexOf(marker)] = 0;
      front.write(chunk);
    });
  });
  return { address: await listen(server), [Symbol.dispose]: () => server.close() };
}

/** A relay to `url` that holds back each connection's responses for its first `delayMs`. */
export async function slowRelay(url: string, delayMs: number): Promise<{ readonly address: string } & Disposable> {
  const server = createServer((front) => {
    const back = connect(Number(new URL(url).port), '127.0.0.1');
    for (const socket of [front, back]) socket.on('error', () => undefined);
    front.on('close', () => back.destroy()).pipe(back);
    setTimeout(() => back.pipe(front), delayMs).unref();
  });
  return { address: await listen(server), [Symbol.dispose]: () => server.close() };
}
