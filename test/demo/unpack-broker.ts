import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { quoteWord } from '../../src/text/quote.ts';
import { packagesIn } from '../lab/cache.ts';
import { run } from '../lab/child-process.ts';
import { missingPackages } from '../lab/debian-packages.ts';
import { effectOfInstalling, withOwnApt } from '../lab/own-apt.ts';

/**
 * Unpacks the distribution's RabbitMQ and Erlang into `directory`, with the libraries that this machine lacks. They run
 * once the directory is renamed to `place`. Needs no root, and runs none of the packages' scripts.
 */
export async function unpackBroker(directory: string, place: string): Promise<void> {
  await withOwnApt(async (aptGet, downloads) => {
    // Erlang must be in one tree, so apt must not count on installed parts of it.
    const fromNothing = [...aptGet, '-o', 'Dir::State::status=/dev/null'];
    const { added } = await effectOfInstalling(fromNothing, ['rabbitmq-server']);
    const broker = added.filter((name) => /^(erlang|rabbitmq)/.test(name));
    const libraries = await missingPackages(added.filter((name) => /^lib(?!python|perl)/.test(name)));
    await run(['env', '-C', downloads, ...fromNothing, 'download', ...broker, ...libraries], { deadline: 3600 });
    for (const file of packagesIn(downloads)) await run(['dpkg-deb', '-x', file, directory]);
  });
  relocateErlang(directory, place);
}

/** The packaged `erl` is a script with fixed paths. */
function relocateErlang(directory: string, place: string): void {
  const erlang = join(directory, 'usr/lib/erlang');
  const erts = readdirSync(erlang).find((name) => name.startsWith('erts-'));
  const script = `#!/bin/sh
place=${quoteWord(place)}
for libraries in "$place"/lib/*-linux-* "$place"/usr/lib/*-linux-*; do
  export LD_LIBRARY_PATH="$libraries\${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
done
export ROOTDIR="$place/usr/lib/erlang" BINDIR="$place/usr/lib/erlang/${erts}/bin" EMU=beam PROGNAME=erl
exec "$BINDIR/erlexec" "$@"
`;
  for (const file of ['bin/erl', `${erts}/bin/erl`]) writeFileSync(join(erlang, file), script, { mode: 0o755 });
}
