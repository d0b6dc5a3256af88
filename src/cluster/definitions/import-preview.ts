import { type Difference, differingFields, type FieldDifference, isPassword } from './compare-definitions.js';
import { differenceJson, fieldsText, objectText } from './difference-report.js';
import { kindSpecs } from './object-kinds.js';
import type { DefinedObject, DefinedObjects } from './read-definitions.js';

/** The predicted effect of an import. */
export interface ImportPreview {
  readonly added: readonly DefinedObject[];
  /** Changes from the cluster's values to the file's. */
  readonly changed: readonly Difference[];
  /** Existing queues and exchanges that differ from the file. The server silently leaves them unchanged. */
  readonly kept: readonly Difference[];
  readonly same: number;
  /** Number of objects that are only in the cluster; the import does not affect them. */
  readonly left: number;
  readonly stays: readonly DefinedObject[];
}

/** Predicts the effect of importing `file` into a cluster with the definitions `current`. */
export function previewImport(current: DefinedObjects, file: DefinedObjects): ImportPreview {
  const added: DefinedObject[] = [];
  const changed: Difference[] = [];
  const kept: Difference[] = [];
  for (const [id, object] of file) {
    const existing = current.get(id);
    if (existing === undefined) {
      added.push(object);
      continue;
    }
    const fields = importedFields(existing, object);
    if (fields.length > 0) (kindSpecs[object.kind].kept ? kept : changed).push({ object, change: 'changed', fields });
  }
  const same = file.size - added.length - changed.length - kept.length;
  const stays = [...current.values()].filter(({ id }) => !file.has(id));
  return { added, changed, kept, same, left: stays.length, stays };
}

/** Describes the objects that are missing or differ from the file after an import that the server accepted. */
export function findImportMismatches(current: DefinedObjects, file: DefinedObjects): readonly string[] {
  return [...file].flatMap(([id, object]) => {
    const existing = current.get(id);
    if (existing === undefined) return [`${objectText(object)} is missing after the import`];
    const fields = importedFields(existing, object).filter(
      ({ field }) => !isPassword(field) || hasHashedPassword(object),
    );
    if (fields.length === 0) return [];
    const why = kindSpecs[object.kind].kept ? 'already existed and was not changed' : 'differs from the file';
    return [`${objectText(object)} ${why} (cluster → file): ${fieldsText(fields)}`];
  });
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

/** Formats the preview as text: one line per object, then the totals. */
export function importPreviewText({ added, changed, kept, same, left }: ImportPreview): string {
  const lines = [
    ...added.map((object) => `+ ${objectText(object)}`),
    ...changed.map(({ object, fields }) => `~ ${objectText(object)}: ${fieldsText(fields)}`),
    ...kept.map(({ object, fields }) => `! ${objectText(object)} would not be changed: ${fieldsText(fields)}`),
  ];
  const counts = `${added.length} to add, ${changed.length} to change, ${same} unchanged`;
  const conflicts = kept.length === 0 ? '' : `; ${kept.length} would still differ from the file`;
  return [...lines, `${counts}${conflicts}. ${left} found only in the cluster would be kept.`].join('\n');
}

/** Formats the preview as JSON. */
export function importPreviewJson({ added, changed, kept, same, left }: ImportPreview): object {
  return {
    added: added.map((object) => differenceJson({ object, change: 'added', fields: [] })),
    ...{ changed: changed.map(differenceJson), kept: kept.map(differenceJson), same, left },
  };
}
