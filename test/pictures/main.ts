// npm run pictures: upgrades three real hosts from 3.13.7 to 4.2.5 under traffic, and saves what the terminals show.
// With the argument describe-queue, it makes only that picture.
import { writeFileSync } from 'node:fs';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { Operator } from '../hosts/operator.ts';
import { type Lab, upLab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { packagesOf, presentPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { publishAll } from '../traffic/messages-kept.ts';
import { startTraffic } from '../traffic/traffic.ts';
import { startQueueScene } from './queue-scene.ts';
import { Screen } from './screen.ts';
import { svgOf } from './svg.ts';

const lab = await upLab({ suite: '3.13', hosts: 3, prefix: 'mq' });
const operator = new Operator(lab, { hosts: lab.hosts });
try {
  await lab.formCluster();
  await takeQueuePicture(lab);
  if (process.argv[2] !== 'describe-queue') await takePictures(lab);
} finally {
  operator.leave();
  await lab.down();
}

async function takeQueuePicture({ hosts }: Lab): Promise<void> {
  const endScene = await startQueueScene(lab, hosts[0] as LabHost);
  try {
    const describe = async () => {
      const screen = new Screen(operator, ['describe-queue', 'orders', '-p', 'shop']);
      await screen.ended;
      return /\d{3} ready.*\d\d published.*billing-/s.test(screen.text) && screen;
    };
    save('describe-queue', await until('a backlog', describe, { every: 3000 }), 'rabbitctl describe-queue');
  } finally {
    await endScene();
  }
}

async function takePictures({ hosts, username, password }: Lab): Promise<void> {
  const [first, , third] = hosts as [LabHost, LabHost, LabHost];
  await publish(lab, [...(await presentPackages('3.13')), ...(await packagesOf('3.13', '4.2'))]);
  const quorum = { 'x-queue-type': 'quorum' };
  await asAdministrator(lab, first)('PUT', 'queues/%2F/audit', { durable: true, arguments: quorum });
  await publishAll({ address: first.address, username, password }, 'audit', 1500);
  const queues = ['orders', 'invoices', 'mail'].map((name) => ({ name, arguments: quorum }));
  const traffic = await startTraffic({ addresses: hosts.map(({ address }) => address), username, password, queues });
  try {
    const plan = () => operator.run('rolling-upgrade', 'plan', '--to', '4.2.5');
    await until('the plan to pass', async () => (await plan()).code === 0, { seconds: 180, every: 3000 });
    const watch = new Screen(operator, ['watch']);
    const upgrade = new Screen(operator, ['rolling-upgrade', '--to', '4.2.5', '--yes']);
    await upgrade.shows(/1 of 3 done[\s\S]*▸ \S+ +install/);
    await watch.shows(/2 of 3 nodes up/);
    save('watch', watch, 'rabbitctl watch while a node is down for an upgrade');
    watch.type('q');
    if ((await upgrade.ended) !== 0) throw new Error(`the upgrade failed:\n${upgrade.text}`);
    const summary = /^(\$ |Versions:|Downtime:|rolling-upgrade of .* done|\s*✓|Done|It took)/;
    save('upgrade', upgrade, 'A finished rolling upgrade from RabbitMQ 3.13.7 to 4.2.5', summary);
  } finally {
    await traffic.stop();
  }
  await third.run(['systemctl', 'stop', 'rabbitmq-server']);
  const health = new Screen(operator, ['health', '--queue-length', '1000']);
  await health.ended;
  await health.shows(/2 of 3 nodes run/);
  save('health', health, 'rabbitctl health while a node is down');
}

function save(name: string, { terminal }: Screen, title: string, excerpt?: RegExp): void {
  writeFileSync(new URL(`../../docs/pictures/${name}.svg`, import.meta.url), svgOf(terminal, title, excerpt));
  process.stderr.write(`docs/pictures/${name}.svg\n`);
}
