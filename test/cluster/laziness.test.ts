import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

// Another test checks this on the whole bundle. This test names the import that broke it.
it.each(['cluster', 'config'])(
  '%s loads neither the HTTP client nor SSH nor the TOML parser before they are used',
  (name) => {
    const folder = new URL(`../../src/${name}/`, import.meta.url);
    const heavy =
      /^import (?!type)[^;]*from '(\.\.\/(ssh|machines)\/(?!container\.js|containers\/engines\.js)|[^']*\/(tool-call|console-log)\.js|\.\.\/api\/(client\.js|transport)|smol-toml)/m;
    // These two import the SSH code, so they count as heavy themselves. The table of engines imports none of it.
    const lazy = ['tool-call.ts', 'console-log.ts'];
    const files = readdirSync(folder).filter((file) => file.endsWith('.ts') && !lazy.includes(file));
    expect(files.filter((file) => heavy.test(readFileSync(new URL(file, folder), 'utf8')))).toEqual([]);
  },
);
