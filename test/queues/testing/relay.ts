/** A TCP relay that cuts a client off from a running cluster, and ends with its test. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

export async function startRelay(t, url) {
  const { hostname, port } = new URL(url);
  const [fronts, backs] = [[], []];
  let isCut = false;
  const server = createServer((front) => {
    if (isCut) return front.destroy();
    const back = connect(Number(port), hostname);
    fronts.push(front.on('error', () => {}));
    backs.push(back.on('error', () => {}));
    return front.pipe(back).pipe(front);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    server.close();
    for (const socket of [...fronts, ...backs]) socket.destroy();
  });
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    /** The cluster's side of each connection stays open, so its waiting requests continue to wait. */
    cut() {
      isCut = true;
      for (const back of backs) back.unpipe().resume();
      for (const front of fronts) front.unpipe().destroy();
    },
    heal() {
      isCut = false;
    },
  };
}
