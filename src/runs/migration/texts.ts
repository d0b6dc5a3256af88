import type { RunTexts } from '../progress/run-texts.ts';

export const migrationTexts: RunTexts = {
  course: () => 'If the run stops, you can resume or abort it from any machine.',
  question: ({ toDo }) =>
    toDo?.includes('lock-out') ? 'Disconnect the clients and move the messages?' : 'Create the new virtual host?',
  nothing: () => 'no selected queue can become a quorum queue',
  done: () => ({ message: 'the migration was already complete' }),
};
