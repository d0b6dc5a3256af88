import { readdirSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';

/** Returns the licence texts of the npm packages that the bundled `files` belong to. */
export function licencesOf(root, files) {
  const parts = new Set(packagesOf(root, files).map(licenceOf).sort());
  return `Inside rabbitctl are parts of these packages.\n\n${[...parts].join(`\n${'-'.repeat(70)}\n\n`)}`;
}

/** Returns the directories of the npm packages that the bundled `files` belong to. */
export function packagesOf(root, files) {
  const directories = new Set(files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? []));
  return [...directories].map((directory) => resolve(root, directory));
}

function licenceOf(directory) {
  const { name, version, license } = JSON.parse(readFileSync(`${directory}/package.json`, 'utf8'));
  const file = readdirSync(directory).find((entry) => /^licen[cs]e/i.test(entry));
  const text = file === undefined ? '' : `\n${readFileSync(`${directory}/${file}`, 'utf8').trim()}\n`;
  return `${name} ${version}, ${license ?? 'see below'}\n${text}`;
}
