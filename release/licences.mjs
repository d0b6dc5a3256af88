import { readdirSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';

/** Returns the licence texts of the npm packages that the bundled `files` belong to. */
export function licencesOf(root, files) {
  const directories = new Set(files.flatMap((file) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file) ?? []));
  const parts = new Set([...directories].map((directory) => licenceOf(resolve(root, directory))).sort());
  return `Inside rabbitctl are parts of these packages.\n\n${[...parts].join(`\n${'-'.repeat(70)}\n\n`)}`;
}

function licenceOf(directory) {
  const { name, version, license } = JSON.parse(readFileSync(`${directory}/package.json`, 'utf8'));
  const file = readdirSync(directory).find((entry) => /^licen[cs]e/i.test(entry));
  const text = file === undefined ? '' : `\n${readFileSync(`${directory}/${file}`, 'utf8').trim()}\n`;
  return `${name} ${version}, ${license ?? 'see below'}\n${text}`;
}
