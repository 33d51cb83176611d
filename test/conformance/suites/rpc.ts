/**
 * Runs Connect's conformance runner against our RPC listener, which programs/rpc-server.ts starts.
 *
 * Most cases also expect metadata that our handlers cannot send. A list of known failures would hide every other fault in
 * those cases, so a failed case is accepted only if each of its reasons is a documented difference.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runTool } from '../../../scripts/tools.ts';
import type { Suite } from '../suite.ts';
import { cached, run, tryRun } from '../tools.ts';

const version = '1.0.7';
const server = join(import.meta.dirname, '../programs/rpc-server.ts');

/** The runner's defaults add gRPC, gRPC-Web and Connect, both HTTP versions, and every kind of stream. */
const features = {
  // The responses contain `google.protobuf.Any`. Our contract does not use it, so the listener cannot write it as JSON.
  codecs: ['CODEC_PROTO'],
  compressions: ['COMPRESSION_IDENTITY', 'COMPRESSION_GZIP'],
  supportsTls: false,
};

interface Difference {
  readonly why: string;
  readonly reason: RegExp;
  /** Limits the difference to the cases with these names. */
  readonly cases?: RegExp;
}

const differences: readonly Difference[] = [
  {
    why: 'Handlers cannot set response headers or trailers.',
    reason: /^actual response (headers missing "x-custom-header"|trailers missing "x-custom-trailer")$/,
  },
  {
    why: 'An error has an ErrorResponse as its detail, even if the case expects none.',
    reason: /^actual error contain 1 details; expecting 0$/,
  },
  {
    why: 'Handlers cannot replace the ErrorResponse with another detail.',
    reason:
      /^actual error detail #1 does not match expected error detail: .*\n\+[^\n]*"rustmq\.common\.ErrorResponse"/s,
  },
  {
    why: 'The runner does not have the schema of ErrorResponse, so it cannot check its JSON form.',
    reason:
      /^connect error JSON: details\[0\]: could not check debug data .*"rustmq\.common\.ErrorResponse".*not found$/,
  },
  {
    why: 'Servers send INTERNAL in place of UNKNOWN.',
    reason:
      /^actual error \{code: 13 \(internal\), message: "(unknown)?"\} does not match expected code 2 \(unknown\)$/,
  },
  {
    why: 'A unary call without a deadline gets the default of 30 seconds.',
    reason: /^server echoed back a timeout \((29\d{3}|30000) ms\) but none was expected$/,
    cases: /^(?!.*-stream\/)/,
  },
  {
    why: 'HTTP 405 and 415 have a JSON body that explains the refusal, from which a Connect client reads INVALID_ARGUMENT.',
    reason:
      /^actual error \{code: 3 \(invalid_argument\), message: "Unary does not accept .* expected code 2 \(unknown\)$/,
    cases: /\/unexpected-(verb|codec|content-type)$/,
  },
  {
    why: 'A gRPC or gRPC-Web client does not read the body of HTTP 405 or 415, so the runner finds no JSON to check.',
    reason: /^connect error JSON: unexpected end of JSON input$/,
    cases: /(^gRPC|PROTOCOL_GRPC).*\/unexpected-(verb|codec|content-type)$/,
  },
];

async function install(cwd: string): Promise<void> {
  const module = 'connectrpc.com/conformance';
  await run('go', ['install', `${module}/cmd/connectconformance@v${version}`], { cwd, env: { GOBIN: cwd } });
  const { Dir } = JSON.parse(await run('go', ['mod', 'download', '-json', `${module}@v${version}`], { cwd }));
  const { code, output } = await runTool('buf', ['build', Dir, '--output', join(cwd, 'descriptors.binpb')]);
  assert.equal(code, 0, output);
}

/** The report indents the reasons of a case by a tab. A line that starts with white space, `+` or `-` continues a reason. */
function failuresOf(report: string): { name: string; reasons: string[] }[] {
  return [...report.matchAll(/^FAILED: (.*):\n((?:\t.*\n)+)/gm)].map(([, name, indented]) => {
    // A semicolon separates the client's remarks about the wire format from the other reasons.
    const text = indented.replace(/^\t(; )?/gm, '').trim();
    return { name, reasons: text.split(/\n+(?=[^\s+-])/) };
  });
}

function differenceOf(name: string, text: string): Difference | undefined {
  return differences.find(({ reason, cases }) => reason.test(text) && (cases?.test(name) ?? true));
}

export const suite: Suite = {
  client: `connectconformance ${version}`,
  covers: 'Its server cases for gRPC, gRPC-Web and Connect, against raw routes',
  async run({ directory, check, countPassed }) {
    const tools = await cached(`connectconformance-${version}`, install);
    const config = join(directory, 'config.yaml');
    writeFileSync(config, JSON.stringify({ features }));
    const command = [process.execPath, server, join(tools, 'descriptors.binpb')];
    const args = ['--mode', 'server', '--conf', config, '--max-servers', '1', '--', ...command];
    // The runner waits forever for a message that is lost in a full-duplex case.
    const { stdout, stderr, failure } = await tryRun(join(tools, 'connectconformance'), args, { timeoutMs: 120_000 });
    writeFileSync(join(directory, 'runner.log'), stdout + stderr);

    // If some cases could not run, another line follows the totals.
    const totals = /Total cases: [1-9]\d*\n(\d+) passed, (\d+) failed\n$/.exec(stdout);
    assert.ok(
      totals,
      `${failure ?? 'the runner ended'}, and it ran no case or not all\n${stdout.slice(-2_000)}${stderr.slice(-2_000)}`,
    );
    const failures = failuresOf(stdout);
    assert.equal(failures.length, Number(totals[2]), 'the report lists another number of failed cases than its total');

    const matches = new Map(differences.map((difference) => [difference, 0]));
    let accepted = 0;
    for (const { name, reasons } of failures) {
      const found = new Set(reasons.map((reason) => differenceOf(name, reason)).filter(Boolean));
      for (const difference of found) matches.set(difference, matches.get(difference) + 1);
      const unexpected = reasons.filter((reason) => differenceOf(name, reason) === undefined);
      if (unexpected.length === 0) accepted++;
      else await check(name, () => assert.fail(unexpected.join('\n')));
    }
    countPassed(Number(totals[1]), 'cases without any difference');
    countPassed(accepted, 'cases with only these documented differences:');
    for (const [{ why }, count] of matches) {
      if (count > 0) console.log(`           ${count} cases: ${why}`);
      else await check(why, () => assert.fail('no case shows this difference any longer: remove it from the table'));
    }
  },
};
