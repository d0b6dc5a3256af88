import {
  closeSync,
  copyFileSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  statfsSync,
  statSync,
  writeSync,
} from 'node:fs';

// Replaces node:fs/promises with synchronous access to real files. Simulated time advances when all tasks are
// idle, and waiting for the disk would look idle.

export const open = async (file: string, flags: string, mode?: number) => {
  const descriptor = openSync(file, flags, mode);
  const write = async (data: string | Uint8Array) => {
    if (typeof data === 'string') writeSync(descriptor, data);
    else writeSync(descriptor, data);
  };
  return {
    writeFile: write,
    appendFile: write,
    sync: async () => {},
    close: async () => closeSync(descriptor),
    [Symbol.asyncDispose]: async () => closeSync(descriptor),
  };
};

export const copyFile = async (from: string, to: string) => copyFileSync(from, to);
export const mkdir = async (directory: string, options: { recursive: true; mode: number }) =>
  mkdirSync(directory, options);
export const rename = async (from: string, to: string) => renameSync(from, to);
export const statfs = async (directory: string) => statfsSync(directory);
export const readFile = async (file: string, encoding?: 'utf8') => readFileSync(file, { encoding });
export const stat = async (...args: Parameters<typeof statSync>) => statSync(...args);
