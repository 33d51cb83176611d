/** Renders proto/grpc-service-config.json from the method table. `generate` writes the file and `check` compares it. */
import { join } from 'node:path';
import { methodTable, retryPolicy } from '@fleetmq/rpc';
import { root } from './tools.ts';

export const serviceConfigPath: string = join(root, 'proto', 'grpc-service-config.json');

export function serviceConfig(): string {
  return `{
  "methodConfig": [
    {
      "name": [
        ${retriedMethods().join(',\n        ')}
      ],
      "retryPolicy": {
        "maxAttempts": ${retryPolicy.maxAttempts},
        "initialBackoff": "${retryPolicy.initialBackoffMs / 1_000}s",
        "maxBackoff": "${retryPolicy.maxBackoffMs / 1_000}s",
        "backoffMultiplier": ${retryPolicy.backoffMultiplier},
        "retryableStatusCodes": ["UNAVAILABLE", "RESOURCE_EXHAUSTED"]
      }
    }
  ]
}
`;
}

function retriedMethods(): string[] {
  const entries: string[] = [];
  for (const [service, methods] of Object.entries(methodTable)) {
    for (const [localName, { hasRetryPolicy }] of Object.entries(methods)) {
      const method = localName.charAt(0).toUpperCase() + localName.slice(1);
      if (hasRetryPolicy) entries.push(`{ "service": "${service}", "method": "${method}" }`);
    }
  }
  return entries.sort();
}
