/**
 * The addresses of the site, which has a private network, and the settings of its services. All come from the operator's guides,
 * and no timeout, interval or limit differs from its default.
 */
export type Role = 'server' | 'controller' | 'broker' | 'gateway';

export const hosts = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
export const proxyHost = '10.0.0.100';
export const kafkaPort = 9092;
export const storePort = 9000;
export const opsPorts: Record<Role, number> = { server: 7609, gateway: 7609, broker: 7619, controller: 7629 };

export function settingsOf(role: Role, id: number, dataFolder: string): Record<string, string | number> {
  const host = hosts[id - 1];
  const common = { 'security.mode': 'secured', 'listen.ops.host': host };
  const data = { 'data.folder': dataFolder };
  const administrator = { 'security.bootstrap.password-file': 'admin.password' };
  const backup = {
    'backup.url': 's3://shop/fleetmq',
    'backup.name': 'shop',
    'backup.s3.endpoint': `http://127.0.0.1:${storePort}`,
  };
  const behindProxy = {
    'listen.client.host': host,
    // A connection within one machine comes from the address that it goes to.
    'listen.client.trusted-proxies': `${host},${proxyHost}`,
    'kafka.advertise.client.host': proxyHost,
    'kafka.advertise.client.port': kafkaPort,
  };
  if (role === 'server') {
    const tls = { 'listen.client.tls-cert': 'certs/gateway.crt', 'listen.client.tls-key': 'certs/gateway.key' };
    return { ...common, ...data, ...administrator, ...backup, ...behindProxy, ...tls };
  }
  const tls = {
    'security.tls.ca': 'certs/ca.crt',
    'security.tls.cert': `certs/${role}.crt`,
    'security.tls.key': `certs/${role}.key`,
  };
  const node = { ...data, 'node.id': id, 'listen.internal.host': host };
  const controllers = hosts.map((each) => `${each}:7621`);
  const peers = controllers.map((address, index) => `${index + 1}@${address}`);
  const own = {
    controller: { ...node, ...administrator, 'quorum.peers': peers.join() },
    broker: { ...node, ...backup, 'listen.client.host': host, controllers: controllers.join() },
    gateway: { ...behindProxy, controllers: controllers.join() },
  };
  return { role, ...common, ...tls, ...own[role] };
}
