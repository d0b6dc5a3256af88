import { describe, expect, it } from 'vitest';
import command from '../../src/commands/rolling-upgrade.ts';
import { run } from '../cli/world.ts';

describe('rolling-upgrade', () => {
  it('has its own prompts, and stops cleanly on Ctrl-C', () => {
    expect({ ...command }).toMatchObject({ stopsGracefully: true, section: 'whole_cluster' });
  });

  it.each([
    [['rolling-upgrade', '--packages', 'command'], 'missing target version'],
    [['rolling-upgrade', 'plan', '--trial', '--skip-trial'], '--trial and --skip-trial cannot be used together'],
    [['rolling-upgrade', 'upgrade', '--to', '4.0.9'], 'unknown action upgrade'],
    [['rolling-upgrade', '--to', '4.0.9', '--cold-backup'], '--cold-backup needs --backup-dir'],
    [['rolling-upgrade', '--to', '4.0.9', '--packages', 'command'], '--packages command needs'],
    [['rolling-upgrade', '--to', '4.0.9', '--install-command', 'x'], 'custom commands need --packages command'],
    [['rolling-upgrade', '--to', '4.0.9', '--canary', '0'], '--canary must be at least 1'],
    [['rolling-upgrade', '--to', '4.0.9', '--state-timeout', 'instal=3'], 'unknown state instal'],
    [['rolling-upgrade', '--to', '4.0.9', '--state-timeout', 'install'], 'takes STATE=SECONDS'],
    [['rolling-upgrade', '--to', '4.0.9', '--hook-before', "'open"], 'a quote is not closed'],
    [['rolling-upgrade', '--to', '4.0.9', '--hook-before', '["a",1]'], 'expected a non-empty array of strings'],
    [['rolling-upgrade', '--to', '4.0.9', '--feature-flags', 'all'], '--feature-flags takes one of'],
  ])('%j is refused before any connection', async (argv, message) => {
    const { code, stderr, stdout } = await run(argv);
    expect({ code, stdout }).toEqual({ code: 64, stdout: '' });
    expect(stderr).toContain(message);
  });

  it('suggests the closest state name', async () => {
    const { stderr } = await run(['rolling-upgrade', '--to', '4.0.9', '--state-timeout', 'instal=3']);
    expect(stderr).toContain('Did you mean install?');
  });
});
