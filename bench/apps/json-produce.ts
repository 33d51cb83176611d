/** What the servers spend on each record from a client that has only HTTP/1.1 and JSON. */
import { Agent, request } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { closedLoop } from '../closed-loop.ts';
import { totalCpuSeconds } from '../processes.ts';
import { freePorts, Server } from '../targets/server-process.ts';
import { valuesOf } from '../workload.ts';
import { type AppCase, appWorkload } from './app-case.ts';

const topic = 'json';
const body = JSON.stringify({
  topicPartition: { topic, partition: 0 },
  acks: 'ACK_ALL',
  records: [{ value: valuesOf(appWorkload)[0]?.toString('base64') }],
});
const headers = { 'content-type': 'application/json', 'connect-protocol-version': '1' };

export const jsonProduce: AppCase = {
  name: 'json-produce',
  method:
    '64 callers send Connect JSON `Produce` calls of one record over HTTP/1.1 for 3 s. The CPU time of the gateway and the ' +
    'broker is compared with that of a `node:http` server that only parses the JSON and responds.',
  async prepare({ target, folder, scale, stack }) {
    const { client, processes, url } = target.fleet;
    await client.admin.createTopic(topic);
    const [port = 0] = await freePorts(1);
    const program = fileURLToPath(new URL('../targets/bare-json-server.ts', import.meta.url));
    const logFile = join(folder, 'bare-json-server.log');
    const bare = stack.use(
      await Server.start({ program: process.execPath, parameters: [program, `${port}`], cwd: folder, logFile, port }),
    );
    const servers = processes.members.filter(({ role }) => role !== 'controller');
    return async () => [
      {
        title: 'Server CPU per JSON `Produce` against a bare HTTP server',
        unit: 'µs',
        value: await serverUsPerCall(url, servers, 3 * scale),
        baseline: await serverUsPerCall(`http://127.0.0.1:${port}`, [bare], 3 * scale),
        target: { atMost: 6 },
      },
    ];
  },
};

async function serverUsPerCall(url: string, servers: readonly { pid: number }[], seconds: number): Promise<number> {
  const agent = new Agent({ keepAlive: true });
  const before = totalCpuSeconds(servers);
  let calls = 0;
  const { errors } = await closedLoop({ callers: 64, seconds, warmUpSeconds: 0 }, async () => {
    await produce(url, agent);
    calls++;
  });
  const used = totalCpuSeconds(servers) - before;
  agent.destroy();
  if (errors > 0) throw new Error(`${errors} calls failed`);
  return (used * 1e6) / calls;
}

function produce(url: string, agent: Agent): Promise<void> {
  return new Promise((resolve, reject) => {
    request(`${url}/rustmq.client.ProducerService/Produce`, { method: 'POST', headers, agent }, (response) => {
      json(response).then((result) => {
        if (response.statusCode === 200 && !('errorCode' in (result as object))) resolve();
        else reject(new Error(JSON.stringify(result)));
      }, reject);
    })
      .on('error', reject)
      .end(body);
  });
}
