import { homedir } from 'node:os';

/** Expands a leading `~` like a shell. */
export const expandHome = (path: string): string =>
  path === '~' || path.startsWith('~/') ? `${homedir()}${path.slice(1)}` : path;
