/** Renders the list of all RPCs from the comments in proto/, the gate's rules and the table of listeners. */
import type { DescMethod, DescService } from '@bufbuild/protobuf';
import { code, page, table } from './markdown.ts';
import { nodesOf, permissionOf } from './rpc-access.ts';
import { loadContract, servicePagePath, sharedPagePath } from './rpc-contract.ts';
import { clientServices, listenersByService, listenersOf } from './rpc-listeners.ts';
import { servicePage, sharedTypesPage } from './rpc-services.ts';
import { PageText } from './rpc-text.ts';

const path = 'docs/reference/rpcs.md';

export const rpcPages: Readonly<Record<string, () => Promise<string>>> = {
  [path]: overviewPage,
  [sharedPagePath]: sharedTypesPage,
  ...Object.fromEntries(clientServices.map((name) => [servicePagePath(name), () => servicePage(name)])),
};

const introduction = `This page lists every RPC in \`proto/\`. Each call that a gateway serves links to its full description and its fields.
See [Low-level protocol](protocol.md) for how to call them, and [Permissions](permissions.md) for how ACLs work.
With [curl](protocol.md#using-curl), post JSON to \`/SERVICE/METHOD\`. Every service but \`fleetmq.v1.MessageService\` also needs the header \`Connect-Protocol-Version: 1\`.

*Served by* names a [listener](../operating/deployment.md#listeners): \`gateway\` and \`broker\` are client listeners, while
\`broker-internal\` and \`controller\` are internal. Every RPC listener also serves \`grpc.health.v1.Health\`, and client listeners serve
gRPC reflection (\`v1\` and \`v1alpha\`).

The last columns say who may make a call in secured mode. No client may call a service whose table has no *Permission*.

| Term | Meaning |
|---|---|
| Permission | What the caller needs. If it lacks a permission that is listed before the first semicolon, the whole call fails. \`credentials\` means any authenticated caller. |
| per entry | Checked for each topic or partition in the request. Only the denied entries fail, unless the call's description says otherwise. The transactional ID is checked if the request has one. |
| filtered by | Resources that the request does not name are left out unless the caller has this. It applies to listings, offsets, lag and the topics that a pattern matches. |
| Nodes | The roles whose certificates allow the call on an internal listener, whatever the ACLs say. |
| own ID | The sender named in the request must match the ID in the certificate, if the certificate has one. A broker therefore cannot relay another broker's \`UpdateISR\`. |`;

async function overviewPage(): Promise<string> {
  const contract = await loadContract();
  const text = new PageText(contract, path);
  const blocks = [introduction];
  for (const typeName of Object.keys(listenersByService)) {
    const service = contract.service(typeName);
    blocks.push(`## ${typeName}`);
    if (!clientServices.includes(typeName)) blocks.push(text.comment(service));
    blocks.push(callTable(service, text));
  }
  const sources = 'proto/, packages/security/gate/rule-table.ts and scripts/reference/rpc-listeners.ts';
  return page('RPCs', sources, blocks);
}

/** A service with a page of its own gets links to it, and only the first sentence of each description. */
function callTable({ typeName, methods }: DescService, text: PageText): string {
  const hasPage = clientServices.includes(typeName);
  const columns: Record<string, (method: DescMethod) => string> = {
    Call: ({ name }) => (hasPage ? text.link(code(name), servicePagePath(typeName), name) : code(name)),
    'Served by': (method) => listenersOf(method).join(', '),
    Description: (method) => (hasPage ? firstSentence(text.cell(method)) : text.cell(method)),
    Permission: permissionOf,
    Nodes: nodesOf,
  };
  const used = Object.entries(columns).filter(([, cellOf]) => methods.some((method) => cellOf(method) !== ''));
  const header = used.map(([title]) => title);
  const rows = methods.map((method) => used.map(([, cellOf]) => cellOf(method)));
  return table(header, rows);
}

function firstSentence(text: string): string {
  return text.replace(/(?<=\.)\s.*/s, '');
}
