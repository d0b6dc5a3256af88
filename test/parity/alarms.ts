import { ctl, get, type HttpStep, type Step } from './row.ts';

/** Before 3.8.10 HTTP reports alarms from statistics, which are up to five seconds late. */
const alarmIsReported = (alarm: 'mem_alarm' | 'disk_free_alarm', raised: boolean): HttpStep => ({
  ...get(`nodes?columns=${alarm}`),
  until: (nodes) => Array.isArray(nodes) && nodes.some((node) => node[alarm] === true) === raised,
  before: '3.8.10',
});

export const noMemoryAlarm: Step = ctl('set_vm_memory_high_watermark', '0.4');
/** Raises a memory alarm on the first node. */
export const memoryAlarm: readonly Step[] = [
  ...[noMemoryAlarm, alarmIsReported('mem_alarm', false)],
  ...[ctl('set_vm_memory_high_watermark', '0.000001'), alarmIsReported('mem_alarm', true)],
];

export const noDiskAlarm: Step = ctl('set_disk_free_limit', '50MB');
/** Raises a disk alarm on the first node. */
export const diskAlarm: readonly Step[] = [
  ...[noDiskAlarm, alarmIsReported('disk_free_alarm', false)],
  ...[ctl('set_disk_free_limit', '999999GB'), alarmIsReported('disk_free_alarm', true)],
];
