import { CheckFailed } from '../errors.js';
import type { Result } from '../format/result.js';
import type { RunConsole } from './console.js';
import { runsOf } from './find-run.js';
import { historyColumns, historyRows } from './progress/history-text.js';
import { runReport, runReportJson, runReportText } from './progress/report-text.js';

/** Lists the locally recorded runs of this cluster, or the steps of one run on each node. Contacts no node. */
export function history(console: RunConsole, run: string | undefined, json: boolean): Result {
  const names = console.cluster.nodes.map(({ name }) => name).filter((name) => name.includes('@'));
  const runs = runsOf(console.stateDirectory, console.cluster.name, names);
  if (run === undefined) return { kind: 'rows', columns: historyColumns, rows: historyRows(runs), streamed: false };
  const found = runs.find((candidate) => candidate.run === run);
  if (found === undefined) {
    throw new CheckFailed(`this machine has no record of run ${run} of this cluster`, {
      hint:
        runs.length === 0 ? 'No runs are recorded.' : `Recorded runs: ${runs.map((known) => known.run).join(', ')}.`,
    });
  }
  const report = runReport(found);
  return { kind: 'value', value: json ? runReportJson(report) : runReportText(report) };
}
