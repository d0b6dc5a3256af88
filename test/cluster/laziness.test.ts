import { expect, it } from 'vitest';
import { closure, importsOf, sourceFiles } from '../surface/source-imports.ts';

const heavy =
  /^(undici|ssh2|smol-toml)$|^src\/api\/(client|transport|connector)|^src\/ssh\/(connection|local|openssh|ssh-host|remote-host|session)|^src\/machines\/(broker|packages)\/|container-log/;

// Another test checks this on the whole bundle. This test names the file that broke it.
it('cluster and config load neither the HTTP client nor SSH nor the TOML parser before they are used', () => {
  const below = /^src\/(api|async|cluster|config|format|machines|output|ssh|system|text|versions)\//;
  const imports = new Map(
    sourceFiles()
      .filter((file) => below.test(file))
      .map((file) => [file, importsOf(file)]),
  );
  const files = [...imports.keys()].filter((file) => /^src\/(cluster|config)\//.test(file));
  const loading = files.filter((file) => [...closure([file], imports)].some((loaded) => heavy.test(loaded)));
  // The other files load these with import().
  expect(loading).toEqual([
    'src/cluster/ask-node.ts',
    'src/cluster/console-log.ts',
    'src/cluster/tool-call.ts',
    'src/config/oauth-server.ts',
    'src/config/oauth-token.ts',
  ]);
});
