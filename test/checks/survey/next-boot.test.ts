import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { nextBootFiles, readSettingsOnNode, withFile } from '../../../src/checks/survey/next-boot.ts';
import { type MemberSurvey, needsMajority, type Survey } from '../../../src/checks/survey/survey.ts';
import { machineFacts } from '../../../src/checks/survey/take-survey.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import { permitOf, settingsOf } from '../../../src/versions/config-settings.ts';
import { describeUnless, noRoot } from '../../helpers/skipping.ts';
import { BrokerHome } from '../../operations/broker-home.ts';

describeUnless(noRoot, 'the files of the next boot', () => {
  let machine: BrokerHome;
  let member: Member;
  const put = (name: string, text = '') => {
    const path = join(machine.place, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return path;
  };
  const listed = (settings: Parameters<typeof nextBootFiles>[0]) =>
    nextBootFiles(settings).map(({ path, format }) => `${relative(machine.place, path)} as ${format}`);

  beforeEach(() => {
    machine = new BrokerHome();
    const run: Member['node']['host']['run'] = (argv, options) =>
      machine.host.run(
        argv.map((word) => word.replaceAll('$prefix/etc/rabbitmq', machine.place)),
        options,
      );
    member = { name: 'rabbit@mq1', node: { host: { ...machine.host, run } } } as unknown as Member;
  });
  afterEach(() => machine.remove());

  test('include new files and the file of --put in boot order, and omit a file that is gone', async () => {
    const loaded = [put('rabbitmq.conf'), put('conf.d/20-old.conf'), join(machine.place, 'conf.d/30-gone.conf')];
    for (const name of ['advanced.config', 'conf.d/100-new.conf', 'conf.d/notes.txt']) put(name);
    expect(listed(withFile(await readSettingsOnNode(member, loaded), '15-put.conf', ''))).toEqual([
      'rabbitmq.conf as rabbitmq.conf',
      'conf.d/100-new.conf as rabbitmq.conf',
      'conf.d/15-put.conf as rabbitmq.conf',
      'conf.d/20-old.conf as rabbitmq.conf',
      'advanced.config as advanced.config',
    ]);
  });

  test('follow rabbitmq-env.conf, and a main file in the old format', async () => {
    put('rabbitmq-env.conf', `CONFIG_FILES=${dirname(put('more/a.conf'))}\n`);
    for (const name of ['rabbitmq.config', 'rabbitmq.conf', 'advanced.config', 'conf.d/unused.conf']) put(name);
    expect(listed(await readSettingsOnNode(member))).toEqual([
      'more/a.conf as rabbitmq.conf',
      'rabbitmq.config as advanced.config',
    ]);
  });

  test('decide a permit that the running broker has not read', async () => {
    const config_files = [put('rabbitmq.conf', 'deprecated_features.permit.amqp_address_v1 = false')];
    put('conf.d/90-permit.conf', 'deprecated_features.permit.amqp_address_v1 = true');
    const { files } = await machineFacts(member, { config_files });
    expect(files && permitOf(settingsOf(files), 'amqp_address_v1')).toBe(true);
  });

  test('do not hide the partition handling that a node has until its turn', async () => {
    const own = {
      name: member.name,
      config_files: [put('rabbitmq.conf', 'cluster_partition_handling = pause_minority')],
    };
    put('conf.d/90-new.conf', 'cluster_partition_handling = ignore');
    const surveyed = {
      name: member.name,
      view: [own],
      ...(await machineFacts(member, own)),
    } as unknown as MemberSurvey;
    expect(needsMajority({ members: [surveyed] } as unknown as Survey)).toBe(true);
  });
});
