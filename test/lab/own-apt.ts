import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run, tryRun } from './child-process.ts';

/**
 * Fetches the machine's package lists into a temporary directory, and gives `use` the start of an apt-get command that
 * reads them. It needs no root, and changes none of apt's own files.
 */
export async function withOwnApt<T>(use: (aptGet: readonly string[], directory: string) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-apt-'));
  const settings = [
    `Dir::State::lists "${directory}/lists";`,
    `Dir::Cache "${directory}";`,
    `Dir::Log "${directory}";`,
    'Debug::NoLocking "true";',
    'Acquire::Languages "none";',
    // The machine's hooks clean its caches and start services.
    '#clear APT::Update;',
  ];
  try {
    // As root, apt downloads as the user _apt.
    chmodSync(directory, 0o755);
    for (const part of ['lists', 'archives']) mkdirSync(join(directory, part, 'partial'), { recursive: true });
    writeFileSync(join(directory, 'apt.conf'), `${settings.join('\n')}\n`);
    const aptGet = ['apt-get', '-qq', '-c', join(directory, 'apt.conf')];
    // One broken repository fails the update, but rarely has the packages that we want.
    process.stderr.write((await tryRun([...aptGet, 'update'])).stderr);
    return await use(aptGet, directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** The names of the packages that an installation would add, and of those that it would upgrade. Throws if apt refuses it. */
export async function effectOfInstalling(aptGet: readonly string[], packages: readonly string[]) {
  const plan = await run([...aptGet, 'install', '--simulate', '--no-install-recommends', '--no-remove', ...packages]);
  // The installed version stands in brackets: `Inst systemd [252.38] (252.39 …)`.
  return { added: plan.match(/(?<=^Inst )\S+(?= \()/gm) ?? [], upgraded: plan.match(/(?<=^Inst )\S+(?= \[)/gm) ?? [] };
}
