import { readFileSync } from 'node:fs';
import { packagesOf } from './licences.mjs';

/**
 * Returns a CycloneDX 1.6 document of the npm packages that the bundled `files` belong to. It has no time stamp and no
 * serial number, so that two builds of one commit are the same bytes.
 */
export function billOfMaterials(root, files) {
  // npm may install one version in several places.
  const libraries = new Map(
    packagesOf(root, files)
      .map(componentOf)
      .map((library) => [library.purl, library]),
  );
  const document = {
    $schema: 'http://cyclonedx.org/schema/bom-1.6.schema.json',
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: { ...componentOf(root), type: 'application' } },
    components: [...libraries.keys()].sort().map((purl) => libraries.get(purl)),
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}

function componentOf(directory) {
  const { name, version, license, licenses = [] } = JSON.parse(readFileSync(`${directory}/package.json`, 'utf8'));
  const [, group, plainName] = /^(?:(@.+)\/)?(.+)$/.exec(name);
  const purl = `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`;
  // Old packages, such as ssh2, have a list of licences to choose from.
  const expression = license ?? licenses.map(({ type }) => type).join(' OR ');
  return {
    type: 'library',
    'bom-ref': purl,
    group,
    name: plainName,
    version,
    purl,
    ...(expression !== '' && { licenses: [{ expression }] }),
  };
}
