// Generated from the root package.json by `npm run generate`. Do not edit.

/** The version of this FleetMQ release. */
export const releaseVersion: string = '0.10.0';
