import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Config } from '@oclif/core';
import { describeProgram } from '../../release/manifest.ts';
import { loadConfig } from '../../src/cli/oclif-config.ts';

const root = resolve(dirname(fileURLToPath(import.meta.url)), '../..');
const importCommand = (id: string) => import(`${root}/src/commands/${id.replaceAll(':', '/')}.ts`);

let config: Promise<Config> | undefined;

/** oclif's Config with the commands in src/commands, for bin/dev.mjs and for tests. Needs no build. */
export function sourceConfig(): Promise<Config> {
  config ??= describeProgram(root, importCommand).then(loadConfig);
  return config;
}
