import { expect, it } from 'vitest';
import { readers, writers } from '../hosts/losses/writing-commands.ts';
import { commands } from './snapshot.ts';

it('every command that may write has a row in test/hosts/losses/writing-commands.ts', () => {
  const mayWrite = commands.filter(
    ({ definition: { onlyReads, repeatable, needs } }) => onlyReads !== true && !repeatable && needs.via !== 'local',
  );
  expect([...writers, ...readers].toSorted()).toEqual(mayWrite.map(({ name }) => name).toSorted());
});
