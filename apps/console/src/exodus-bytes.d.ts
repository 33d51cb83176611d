// Replaces the declarations of @exodus/bytes, which would add Node's globals to the console's types. See `paths` in tsconfig.json.
export function getBOMEncoding(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | null;
