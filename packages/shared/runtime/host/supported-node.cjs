/**
 * Refuses a Node that is older than 26.8, which is the first release of Node 26 whose HTTP/2 cannot hang after a stream reset.
 * The command, the scripts and the test kit use this file before they load anything else, so it is plain CommonJS
 * that even Node 12 can run.
 */

exports.oldNodeMessage = () => {
  const version = process.versions.node;
  const [major, minor] = version.split('.').map(Number);
  if (major > 26 || (major === 26 && minor >= 8)) return undefined;
  return `FleetMQ needs Node 26.8 or later, but this is Node ${version}.`;
};

exports.exitOnOldNode = () => {
  const message = exports.oldNodeMessage();
  if (message === undefined) return;
  console.error(message);
  process.exit(1);
};
