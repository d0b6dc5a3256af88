// The clients of frameworks.test.ts go from 3.13.7 to 4.3 with move-vhost, one virtual host at a time, and come back.
//
// To keep the transcript and the ledger, start the labs yourself (npm run lab -- up 3.13 1 --prefix fwb, and forky with fwg).
import { afterAll, beforeAll, expect, test } from 'vitest';
import { typeLine } from '../hosts/typed-lines.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { reportToStderr as report } from '../lab/report.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import {
  Applications,
  companyFlows,
  fourthFlows,
  frameworkFlows,
  frameworkVhosts,
  lateFlows,
} from './frameworks/applications.ts';
import { addCompany, addFourthCompany, addVhosts, declareLinks, enableLinkPlugins } from './frameworks/cluster.ts';
import { type Colour, gatewayOf, Mover } from './frameworks/mover.ts';

/** The virtual host of each flow that does not begin with its name. */
const homes: Record<string, RegExp> = {
  depot: /^java\./,
  shop: /^symfony\./,
  store: /^(rascal|magento|broadway)\./,
  billing: /^(machinery|cap)\./,
  mesh: /^moleculer\./,
  track: /^aiopika\./,
  audit: /^(acm\.federation|bunny\.shovel)$/,
  mail: /^bunny\./,
};
const vhosts = [...Object.keys(homes), ...frameworkVhosts];
const flows = [...frameworkFlows, ...lateFlows, ...companyFlows, ...fourthFlows];
const flowsOf = (vhost: string) => flows.filter((flow) => homes[vhost]?.test(flow) ?? flow.startsWith(`${vhost}.`));

/** These flows pass through a queue that ends with its connection, or that the server names. Moleculer has no confirms. */
const temporary = /(?<!nameko)\.(rpc|exclusive|autodelete|anonymous)$|^moleculer\.|^logstash\.transient$/;
/** The operator lets its publisher run, although the plan of track blocks because of that. */
const federated = 'acm.federation';
const now = () => Date.now() / 1000;

withOwnLab({ suite: '3.13', hosts: 1, prefix: 'fwb' }, 'move-vhost takes the frameworks', (blue) => {
  withOwnLab({ suite: 'forky', hosts: 1, prefix: 'fwg' }, 'to the newest version and back', (green) => {
    let applications: Applications;
    let mover: Mover;
    beforeAll(async () => {
      applications = new Applications(blue());
      mover = new Mover({ blue: blue(), green: green() }, applications, vhosts);
      await Promise.all([applications.install(), addCompany(blue(), gatewayOf(blue()))]);
      await addVhosts(blue(), frameworkVhosts);
      await addFourthCompany(blue());
      await applications.installFourthCompany();
      applications.startBalancer();
    }, 3_600_000);
    afterAll(() => applications?.stop());

    const start = (vhost: string) => applications.startClientsOf(vhost, mover.addressOf(vhost));
    const restart = async (vhost: string) => {
      await applications.stopClients(start(vhost));
      start(vhost);
    };
    /** The flows that have delivered no message which was confirmed after `since`. */
    const idle = (names: readonly string[], since: number) =>
      applications.count(names, since).filter(({ confirmed, lost }) => confirmed === lost);
    const awaitFlows = (since: number) =>
      until('the flows', () => idle(flows, since).length === 0 && [], { seconds: 120, every: 5000 }).catch(() =>
        idle(flows, since),
      );

    test('the clients run on 3.13.7, and green gets what their plans ask for', { timeout: 900_000 }, async () => {
      for (const vhost of vhosts) start(vhost);
      expect(await awaitFlows(now())).toEqual([]);
      const blockers: string[] = [];
      for (const vhost of vhosts) blockers.push(...(await mover.plan(vhost, 'blue', 'green')));
      const keys = [...new Set(blockers.join('').match(/deprecated_features\.permit\.\w+/g))];
      report(`  green permits: ${keys.join(', ')}`);
      const host = green().hosts[0] as LabHost;
      const configure = ['sh', '-ec', 'cat >>/etc/rabbitmq/rabbitmq.conf; systemctl restart rabbitmq-server'];
      const input = keys.map((key) => `${key} = true\n`).join('');
      expect(await host.run(configure, { input })).toMatchObject({ code: 0 });
      await host.awaitBroker();
      await typeLine(green(), `rabbitctl ${enableLinkPlugins}`);
    });

    const switchedAt = (vhost: string, to: Colour) =>
      applications.entries().findLast(({ flow, event, id }) => flow === vhost && event === 'switch' && id === to)?.t ??
      Number.POSITIVE_INFINITY;

    /** Takes the overrides that the blockers offer. After a pause it restarts the clients, and only then accepts them. */
    async function move(vhost: string, from: Colour, to: Colour): Promise<void> {
      const tell = (text: string) => report(`  ${vhost} to ${to}: ${text}`);
      let { code, output } = await mover.move(vhost, from, to, []);
      let needed: readonly string[] = [];
      if (code === 69) {
        needed = [...new Set(output.match(/--allow-[\w-]+/g))].toSorted();
        tell(`needs ${needed.join(' ')}: ${output.match(/^ +✗ .*/gm)?.join(';')}`);
        ({ code, output } = await mover.move(vhost, from, to, needed));
      }
      expect.soft(needed, output).toEqual([
        ...(to === 'green' ? ['--allow-lost-replicas'] : []),
        ...(vhost === 'track' ? ['--allow-message-loss'] : []),
        // A shovel in mail feeds it.
        ...(vhost === 'audit' ? ['--allow-stopped-links'] : []),
      ]);
      const resume = `rabbitctl -C ${from} move-vhost resume --yes`;
      const links =
        to === 'green' ? declareLinks(gatewayOf(green())).filter((one) => one.includes(`-p ${vhost} `)) : [];
      if (code === 75) {
        const silent = idle(flowsOf(vhost), switchedAt(vhost, to)).map(({ name }) => name);
        tell(`paused while these were silent: ${silent.join(', ')}\n${output.slice(output.lastIndexOf('Paused in '))}`);
        expect.soft(silent, `a false pause\n${output}`).not.toEqual([]);
        if (links.length === 0) await restart(vhost);
      }
      for (const line of links) await typeLine(green(), `rabbitctl ${line}`);
      // The shovel that feeds audit stays with mail, which moves last.
      if (code === 75 && vhost !== 'audit') ({ code, output } = await mover.type(resume));
      if (code === 75) {
        tell('accepted the silent clients');
        ({ code, output } = await mover.type(`${resume} --allow-silent-clients`));
      }
      expect(code, output).toBe(0);
      tell(new RegExp(`${to} serves ${vhost}, and got.*`).exec(output)?.[0] ?? output);
    }

    for (const [from, to] of [
      ['blue', 'green'],
      ['green', 'blue'],
    ] as const) {
      test.for(vhosts)(`%s goes to ${to}`, { timeout: 900_000 }, (vhost) => move(vhost, from, to));

      test(`all clients work on ${to}`, { timeout: 600_000 }, async () => {
        const missed = await awaitFlows(now() - 30);
        expect.soft(missed, 'silent although every run has ended').toEqual([]);
        for (const vhost of vhosts) if (missed.some(({ name }) => flowsOf(vhost).includes(name))) await restart(vhost);
      });
    }

    test('no confirmed message of a durable queue is missing', { timeout: 600_000 }, async () => {
      const end = now();
      const lacking = () =>
        applications
          .count(flows, 0, end)
          .filter(({ name, lost }) => lost > 0 && !temporary.test(name) && name !== federated);
      // The longest delay is a minute.
      const left = await until('the last messages', () => lacking().length === 0 && [], {
        seconds: 90,
        every: 5000,
      }).catch(lacking);
      const entries = applications.entries();
      for (const vhost of vhosts) {
        const switches = [switchedAt(vhost, 'green'), switchedAt(vhost, 'blue')];
        for (const { name, confirmed, lost, twice } of applications.count(flowsOf(vhost), 0, end)) {
          const times = entries.filter(({ flow, event }) => flow === name && event === 'got').map(({ t }) => t);
          const gaps = switches.map((at) =>
            Math.round((times.find((t) => t > at) ?? Number.NaN) - (times.findLast((t) => t <= at) ?? Number.NaN)),
          );
          report(
            `  ${name}: ${confirmed} confirmed, ${lost} missing, ${twice} twice, silent for ${gaps.join(' s and ')} s`,
          );
        }
      }
      const arrived = new Set(entries.filter(({ event }) => event === 'got').map(({ id }) => id));
      const missing = entries.filter(
        ({ t, flow, event, id }) =>
          event === 'confirmed' && t < end && !arrived.has(id) && left.some(({ name }) => name === flow),
      );
      // The times show whether a move was under way.
      const moments = [...missing, ...entries.filter(({ event }) => event === 'switch')];
      expect(left, moments.map(({ t, flow, event }) => `${t} ${flow} ${event}`).join('\n')).toEqual([]);
    });
  });
});
