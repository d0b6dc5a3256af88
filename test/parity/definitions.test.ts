import { describeRows } from './describe-rows.ts';
import { blankFirstHost } from './fixtures.ts';
import { putImportFiles } from './import-files.ts';
import { definitionRows } from './rows/definitions.ts';

describeRows(
  'definitions',
  { writes: definitionRows },
  {
    batched: true,
    prepare: async (lab) => {
      await blankFirstHost(lab);
      const removeImportFiles = await putImportFiles(lab);
      return async () => {
        await removeImportFiles();
        await blankFirstHost(lab);
      };
    },
  },
);
