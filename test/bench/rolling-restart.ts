// node test/bench/rolling-restart.ts: one rolling restart of three nodes against the bare steps. Build first.
// `--baseline FILE` adds bin/run.js of an earlier build, `--rounds N` takes medians, and `--prefix P` uses that lab if it is up.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { findLab, upLab } from '../lab/lab.ts';
import { until } from '../lab/until.ts';
import { here } from './measure.ts';
import { Programs } from './programs.ts';
import { withReplicatedQueues } from './queues.ts';
import { restartRow } from './rows.ts';
import { sideBySide } from './side-by-side.ts';
import { machine } from './table.ts';

const { values } = parseArgs({
  options: {
    baseline: { type: 'string' },
    rounds: { type: 'string', default: '1' },
    prefix: { type: 'string', default: 'bench' },
  },
});

const home = mkdtempSync(join(tmpdir(), 'rabbitctl-bench-'));
const found = findLab(values.prefix);
const lab = found ?? (await upLab({ suite: 'forky', hosts: 3, prefix: values.prefix, tls: false }));
try {
  if (found === undefined) await lab.formCluster();
  const programs = new Programs(lab, home);
  const plan = programs.ours('rolling-restart', 'plan').npm;
  const row = restartRow(programs, lab, () => until('a plan without blockers', plan, { every: 1000 }));
  const env = { HOME: home, LANG: 'C.UTF-8', RABBITCTL_CONFIG: lab.configFile };
  const earlier = values.baseline && {
    baseline: here([process.execPath, values.baseline, 'rolling-restart', '--yes'], env),
  };
  await withReplicatedQueues(lab, async () => {
    const candidates = { ...row.candidates, ...earlier };
    const { medians } = await sideBySide({ ...row, candidates, rounds: Number(values.rounds) });
    const bare = medians['bare steps']?.wall ?? Number.NaN;
    const lines = Object.entries(medians).map(
      ([name, { wall }]) => `${name}: ${(wall / 1000).toFixed(1)} s, ${(wall / bare).toFixed(2)} × the bare steps\n`,
    );
    process.stdout.write(`${machine(lab)}\n${lines.join('')}`);
  });
} finally {
  rmSync(home, { recursive: true, force: true });
  if (found === undefined) await lab.down();
}
