import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from './source-imports.js';

const pagesIn = (folder: string) =>
  readdirSync(join(root, folder)).flatMap((name) => (name.endsWith('.md') ? join(folder, name) : []));

const proseOf = (page: string) => readFileSync(join(root, page), 'utf8').replaceAll(/^```.*?^```/gms, '');

/** The links of a page to files of the repository. */
const linksOf = (page: string) =>
  [...proseOf(page).matchAll(/\]\(([\w./-]*)(?:#([^)]+))?\)/g)].map(([text, path, anchor]) => ({
    text,
    target: path ? join(dirname(page), path) : page,
    anchor,
  }));

/** The anchors that GitHub gives the headings of a page. */
const anchorsOf = (page: string) =>
  [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map(([, title = '']) =>
    title
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );

it('every link leads to an existing file and heading', () => {
  const broken = ['.', 'docs'].flatMap(pagesIn).flatMap((page) =>
    linksOf(page)
      .filter(
        ({ target, anchor }) => !existsSync(join(root, target)) || (anchor && !anchorsOf(target).includes(anchor)),
      )
      .map(({ text }) => `${page}: ${text}`),
  );
  expect(broken).toEqual([]);
});

it('the index lists every page', () => {
  const listed = linksOf('docs/README.md').map(({ target }) => target);
  expect(pagesIn('docs').filter((page) => !listed.includes(page))).toEqual(['docs/README.md']);
});
