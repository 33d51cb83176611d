/**
 * The suite `security`: what TLS costs, and what authentication and 1,000 ACLs cost beyond it. Each case is divided by
 * the one that lacks only its last step, in the same round: TLS by plaintext, and secured mode by TLS alone. The
 * baseline loop runs with and without TLS, to show how much of that cost any Node server would pay.
 */
import type { BenchCase } from './bench-case.ts';
import type { CaseSuite } from './case-suite.ts';
import { startBareLoop, startBareTlsLoop } from './targets/bare.ts';
import { fleetOf } from './targets/fleet.ts';
import { plainWorkload } from './workload.ts';

const steps = [
  { target: 'bare', title: 'baseline loop' },
  { target: 'bare-tls', title: 'baseline loop with TLS, against the loop without', baseline: 'bare' },
  { target: 'open', title: 'open mode' },
  { target: 'tls', title: 'TLS alone, against open mode', baseline: 'open' },
  { target: 'secured', title: 'secured with 1,000 ACLs, against TLS alone', baseline: 'tls' },
];

function casesOf(name: string, section: string, size: number, entrance = 'direct'): BenchCase[] {
  return steps
    .filter(({ target }) => entrance === 'direct' || !target.startsWith('bare'))
    .map(({ target, title, baseline }) => ({
      name: `${target}-${name}`,
      section,
      title,
      target,
      entrance,
      workload: { ...plainWorkload, size },
      measure: { kind: 'throughput', cold: false },
      ...(baseline !== undefined && { baseline: `${baseline}-${name}` }),
    }));
}

export const securitySuite: CaseSuite = {
  name: 'security',
  title: 'The cost of security',
  stages: [
    {
      targets: {
        bare: startBareLoop,
        'bare-tls': startBareTlsLoop,
        open: fleetOf(1),
        tls: fleetOf(1, 'tls'),
        secured: fleetOf(1, 'secured'),
      },
      cases: [
        ...casesOf('100b', '100 B records', 100),
        ...casesOf('1k', '1 KiB records', 1024),
        ...casesOf('gateway', '1 KiB records through the gateway', 1024, 'gateway'),
      ],
    },
  ],
  chartsOf: () => ({}),
};
