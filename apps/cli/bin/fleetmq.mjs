#!/usr/bin/env node
/**
 * The installed `fleetmq` command. FleetMQ needs Node 24 or later, so on Node 20 or 22 this file runs itself again under a private
 * copy of Node. It does the same on a later Node whose HTTP/2 can hang, if it can get that copy. It avoids recent syntax,
 * so that even Node 12 reaches the version check.
 */
const major = parseInt(process.versions.node, 10);

if (major >= 20) {
  import('./node-runtime.mjs').then(launch).catch((error) => fail(error.message));
} else {
  fail(`Node ${process.versions.node} is not supported; install Node 24 or later`);
}

function launch(runtime) {
  if (major < 24) {
    relaunch(runtime, runtime.requiredPrivateNode(), []);
    return;
  }
  const binary = runtime.isRecent(process.versions.node) ? undefined : runtime.optionalPrivateNode();
  const args = [...process.execArgv, ...process.argv.slice(1)];
  if (binary === undefined) run();
  // This keeps the process ID, so signals arrive as they would without the private Node.
  else if (runtime.canReplaceProcess(args)) process.execve(binary, [binary, ...args], process.env);
  else relaunch(runtime, binary, process.execArgv);
}

function run() {
  if (process.env.FLEETMQ_RELAUNCHED !== undefined) dieWithLauncher();
  void import('../src/main.ts');
}

function relaunch({ runNode }, binary, nodeFlags) {
  const args = [...nodeFlags, ...process.argv.slice(1)];
  // `server` replaces its process and loses the IPC channel, so it detects the launcher's death by a pipe on stdin.
  const needsPipe = process.argv[2] === 'server' && !args.includes('--stop-with-stdin');
  if (needsPipe) runNode(binary, [...args, '--stop-with-stdin'], { stdin: 'pipe' });
  else runNode(binary, args, { env: { FLEETMQ_RELAUNCHED: '1' }, ipc: true });
}

/** The launcher cannot forward SIGKILL, but its death closes the IPC channel. */
function dieWithLauncher() {
  const die = () => process.kill(process.pid, 'SIGKILL');
  delete process.env.FLEETMQ_RELAUNCHED;
  if (!process.connected) die();
  process.on('disconnect', die);
  process.channel.unref();
}

function fail(message) {
  process.stderr.write(`fleetmq: ${message}\n`);
  process.exitCode = 1;
}
