import type { RunOptions } from '../../../src/cluster/stored-runs/run-options.ts';
import { openScene, type Scene } from '../simulation/scene.ts';
import { closing, hasLogged, inState, losesPower, mq3, type Row, row, runs, sets } from './table.ts';

const shape = { old: '3.13.7-1', new: '4.2.5-1', khepri: false };

function upgrade(flag: string, options: Partial<RunOptions>): Scene {
  const scene = closing(openScene({ shape, options }));
  scene.world.flags.push({ name: flag, state: 'disabled', stability: 'stable', since: '4.0.0' });
  return scene;
}

const isAdvised = ({ events }: Scene) =>
  events.some((event) => event.event === 'warning' && event.message.includes('enable_feature_flag'));

const flagRow = (fields: Pick<Row<Scene>, 'step' | 'open' | 'isTaken'>) =>
  row<Scene>({
    ...fields,
    act: inState('flags'),
    versions: [['mq3 runs 3.13', runs(mq3, shape.old), /3\.13\.7 on rabbit@mq3/]],
    silent: [['mq3 is off', losesPower(mq3), /not all members run: rabbit@mq3/]],
    unread: [['the version of mq3', sets(mq3, { api: 'fails' }), /version of rabbit@mq3 could not be read/]],
    resumed: [['mq3 is back on 3.13', runs(mq3, shape.old), /3\.13\.7 on rabbit@mq3/]],
  });

export const flagRows = [
  flagRow({
    step: 'a run enables a feature flag',
    open: () => upgrade('rabbitmq_4.2.0', { featureFlags: 'enable' }),
    isTaken: hasLogged('flag rabbitmq_4.2.0 is enabled'),
  }),
  flagRow({
    step: 'a run enables khepri_db',
    open: () => upgrade('khepri_db', { khepri: true }),
    isTaken: hasLogged('flag khepri_db is enabled'),
  }),
  flagRow({
    step: 'a run advises a feature flag',
    open: () => upgrade('rabbitmq_4.2.0', {}),
    isTaken: isAdvised,
  }),
  flagRow({ step: 'a run advises khepri_db', open: () => upgrade('khepri_db', {}), isTaken: isAdvised }),
];
