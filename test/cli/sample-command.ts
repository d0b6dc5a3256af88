import { BaseCommand } from '../../src/cli/base-command.ts';
import type { CommandClass, Needs } from '../../src/cli/declaration/command.ts';
import { nothing } from '../../src/format/result.ts';
// oclif's parser takes its exit codes from the Config that was loaded last.
import './world.ts';

/** A command that does nothing, with these statics. */
export function sampleCommand(statics: Partial<CommandClass>): CommandClass {
  class Sample extends BaseCommand {
    static override needs: Needs = { via: 'local' };
    run = async () => nothing;
  }
  return Object.assign(Sample, statics);
}
