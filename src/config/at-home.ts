import { homedir } from 'node:os';

/** A path that may begin with `~`, as a shell reads it. */
export const atHome = (path: string): string =>
  path === '~' || path.startsWith('~/') ? `${homedir()}${path.slice(1)}` : path;
