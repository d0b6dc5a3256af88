import { Pool } from 'undici';
import { mapSideBySide } from '../../../src/async/side-by-side.ts';
import { programArgv } from '../../helpers/program.ts';
import { asAdministrator } from '../../hosts/as-administrator.ts';
import { declareQueues } from '../../hosts/scale/declare-queues.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { here } from '../measure.ts';
import { sideBySide } from '../side-by-side.ts';
import type { ScaleCase } from './scale-case.ts';

const vhost = 'bench-delete';

/** The whole command, with its start and its lists, against nothing but the DELETE requests. */
export const deleteQueues: ScaleCase = async ({ lab, meter, sized }) => {
  const host = lab.hosts[0] as LabHost;
  const count = sized(200);
  const name = `\`delete_queue --pattern\`, ${count} queues at 80 ms, against eight bare requests at a time`;
  meter.delayMs = 80;
  let names: readonly string[] = [];
  const before = async () => {
    names = await declareQueues(lab, { vhost, type: 'classic', count });
    meter.cost.requests.length = 0;
  };
  const proxy = new Pool(meter.url);
  const headers = { authorization: `Basic ${btoa(`${lab.username}:${lab.password}`)}` };
  const deleteOne = async (queue: string) => {
    const path = `http://${host.address}:15672/api/queues/${vhost}/${queue}`;
    const { statusCode, body } = await proxy.request({ method: 'DELETE', path, headers });
    const text = await body.text();
    if (statusCode !== 204) throw new Error(`DELETE ${queue}: ${statusCode} ${text}`);
  };
  const bare = async () => {
    const began = performance.now();
    await mapSideBySide(names, deleteOne, 8);
    return { wall: performance.now() - began, processor: Number.NaN, peak: Number.NaN };
  };
  const env = { HOME: meter.operator.home, RABBITCTL_CONFIG: meter.operator.configFile };
  const ours = here(programArgv(['delete_queue', '-p', vhost, '--pattern', '^classic', '--yes']), env);
  const { medians } = await sideBySide({ name, before, candidates: { bare, ours }, rounds: 3, warmUp: false });
  await proxy.close();
  await asAdministrator(lab, host)('DELETE', `vhosts/${vhost}`);
  const profile = `${meter.cost.requests.length} requests, ${medians.ours?.processor.toFixed(0)} ms of processor time`;
  const seconds = (candidate: string) => Number(medians[candidate]?.wall) / 1000;
  return [{ name, ours: seconds('ours'), against: seconds('bare'), unit: 's', atMost: 1.2, profile }];
};
