import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

// Another test checks this on the whole bundle. This test names the import that broke it.
it.each(['cluster', 'config'])(
  '%s loads neither the HTTP client nor SSH nor the TOML parser before they are used',
  (name) => {
    const folder = new URL(`../../src/${name}/`, import.meta.url);
    const heavy =
      /^import (?!type)[^;]*from '(\.\.\/ssh\/|[^']*\/tool-call\.js|\.\.\/api\/(client\.js|transport)|smol-toml)/m;
    // tool-call.ts imports the SSH code, so it counts as heavy itself.
    const files = readdirSync(folder).filter((file) => file.endsWith('.ts') && file !== 'tool-call.ts');
    expect(files.filter((file) => heavy.test(readFileSync(new URL(file, folder), 'utf8')))).toEqual([]);
  },
);
