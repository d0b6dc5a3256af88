import { type Difference, differingFields, type FieldDifference, isPassword } from './compare-definitions.js';
import type { DefinedObject, DefinedObjects } from './defined-objects.js';
import { fieldsText, objectText } from './difference-report.js';
import { LazyList } from './lazy-list.js';
import { belongsToLink } from './link-exchanges.js';
import { kindSpecs } from './object-kinds.js';

/** The predicted effect of an import. */
export interface ImportPreview {
  readonly added: LazyList<DefinedObject>;
  /** Changes from the cluster's values to the file's. */
  readonly changed: LazyList<Difference>;
  /** Existing queues and exchanges that differ from the file. The server silently leaves them unchanged. */
  readonly kept: LazyList<Difference>;
  readonly same: number;
  /** Number of objects that are only in the cluster; the import does not affect them. */
  readonly left: number;
  readonly stays: LazyList<DefinedObject>;
}

/** Predicts the effect of importing `file` into a cluster with the definitions `current`, without the excluded objects. */
export function previewImport(
  current: DefinedObjects,
  file: DefinedObjects,
  excludes = (_index: number) => false,
): ImportPreview {
  const [added, changed, kept, stays]: [number[], number[], number[], number[]] = [[], [], [], []];
  let same = 0;
  const differenceAt = (index: number): Difference => {
    const object = file.at(index);
    return { object, change: 'changed', fields: importedFields(current.at(file.indexIn(current, index)), object) };
  };
  for (const index of file.indexes()) {
    if (excludes(index)) continue;
    const difference = file.indexIn(current, index) === -1 ? undefined : differenceAt(index);
    if (difference === undefined) added.push(index);
    else if (difference.fields.length === 0) same++;
    else (kindSpecs[difference.object.kind].kept ? kept : changed).push(index);
  }
  for (const index of current.indexes()) if (current.indexIn(file, index) === -1) stays.push(index);
  return {
    added: file.list(added),
    changed: new LazyList(changed, differenceAt),
    kept: new LazyList(kept, differenceAt),
    same,
    left: stays.length,
    stays: current.list(stays),
  };
}

/** Describes the objects that are missing or differ from the file after an import, except those that links replace. */
export function findImportMismatches(current: DefinedObjects, file: DefinedObjects): LazyList<string> {
  const differs = (index: number) =>
    mismatchAt(current, file, index) !== '' && !belongsToLink(file.at(index).kind, file.at(index).record);
  return new LazyList([...file.indexes()].filter(differs), (index) => mismatchAt(current, file, index));
}

/** Describes how the cluster differs from one object of an imported file. Empty if it does not. */
export function mismatchAt(current: DefinedObjects, file: DefinedObjects, index: number): string {
  const [object, match] = [file.at(index), file.indexIn(current, index)];
  if (match === -1) return `${objectText(object)} is missing after the import`;
  const fields = importedFields(current.at(match), object).filter(
    ({ field }) => !isPassword(field) || hasHashedPassword(object),
  );
  if (fields.length === 0) return '';
  const why = kindSpecs[object.kind].kept ? 'already existed and was not changed' : 'differs from the file';
  return `${objectText(object)} ${why} (cluster → file): ${fieldsText(fields)}`;
}

/**
 * Returns the differences that matter to an import. Fields omitted from the file stay unchanged; for policies, queues
 * and exchanges they mean the default, except for a queue's type.
 */
function importedFields(existing: DefinedObject, object: DefinedObject): readonly FieldDifference[] {
  const onlyWritten = object.kind === 'users' || object.kind === 'vhosts';
  return differingFields(existing, object).filter(
    ({ field }) =>
      !(onlyWritten || (object.kind === 'queues' && field === 'type')) ||
      object.written.has(field) ||
      (isPassword(field) && hasPlainPassword(object)),
  );
}

const hasHashedPassword = ({ fields }: DefinedObject): boolean => fields.password === undefined;
const hasPlainPassword = ({ written }: DefinedObject): boolean => written.has('password');
