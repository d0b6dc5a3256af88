import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  compareVersions,
  type Feature,
  features,
  gainsFeature,
  hasFeature,
  losesFeature,
} from '../../src/versions/capabilities.ts';

const src = new URL('../../src/', import.meta.url);

describe('capabilities', () => {
  it.each([
    ['add_user_done_line', ['3.8.10', '3.9.30', '4.3.6'], ['3.8.9', '3.7.28']],
    ['join_restarts_application', ['3.13.0', '4.0.5'], ['3.12.14']],
    ['operator_policy_of_queue', ['3.9.27', '3.10.13', '3.11.5', '3.12.0'], ['3.8.35', '3.9.26', '3.10.12', '3.11.4']],
    ['internal_exchanges_in_export', ['4.1.8', '4.2.8', '4.3.2'], ['4.2.9', '4.3.3', '4.4.0']],
    [
      'amqp10_list_closes_connections',
      ['3.8.15', '3.10.9', '3.11.1', '3.12.4'],
      ['3.8.16', '3.9.29', '3.11.0', '3.12.5'],
    ],
    ['ram_nodes', ['3.8.9', '4.0.5', '4.2.9'], ['4.3.0', '4.3.0-rc.1', '5.0.0']],
    ['cluster_status_cpu_cores', ['3.10.18', '3.11.9', '3.13.7', '4.0.5'], ['3.10.8', '3.11.0', '3.11.8']],
  ] satisfies [Feature, string[], string[]][])('%s', (feature, yes, no) => {
    expect(yes.filter((version) => !hasFeature(version, feature))).toEqual([]);
    expect(no.filter((version) => hasFeature(version, feature))).toEqual([]);
  });

  it('treat an unparsable version as new', () => {
    expect([hasFeature('', 'pre_hashed_password'), hasFeature('unknown', 'ram_nodes')]).toEqual([true, false]);
  });

  it('are gained or lost only by a step across their boundary', () => {
    expect(gainsFeature('3.13.7', '4.2.0', 'native_amqp10')).toBe(true);
    expect(gainsFeature('4.0.5', '4.2.0', 'native_amqp10')).toBe(false);
    expect(losesFeature('3.13.7', '4.2.0', 'mirrored_queues')).toBe(true);
    expect(losesFeature('', '4.2.0', 'mirrored_queues')).toBe(false);
  });

  it('compare versions by number', () => {
    expect(['3.10.8', '3.9.30', '4.0.5', '3.10.10'].sort(compareVersions)).toEqual([
      '3.9.30',
      '3.10.8',
      '3.10.10',
      '4.0.5',
    ]);
    expect(compareVersions('3.10.8+1', '3.10.8')).toBe(0);
  });

  it('are all used in src', () => {
    const sources = readdirSync(src, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts') && !file.endsWith('capabilities.ts'))
      .map((file) => readFileSync(new URL(file, src), 'utf8'));
    expect(
      Object.keys(features).filter(
        (feature) => !sources.some((text) => new RegExp(`'${feature}'|features\\.${feature}\\b`).test(text)),
      ),
    ).toEqual([]);
  });
});
