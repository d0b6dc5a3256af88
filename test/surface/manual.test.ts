import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { root, sourceFiles } from './source-imports.ts';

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

/** The anchor that GitHub gives a heading. */
const anchorOf = (title: string) =>
  title
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');

const anchorsOf = (page: string) => [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map(([, title = '']) => anchorOf(title));

/** Before you add a page, read "Writing for users" in CONTRIBUTING.md. */
const guides =
  `backup connect containers definitions formats frameworks from-rabbitmqctl generate install messages monitor
  move nodes queues restarts runs scripts ssh tested troubleshooting tutorial upgrade upgrade-from-3`.split(/\s+/);

it('the manual has exactly these pages', () => {
  expect(pagesIn('docs').toSorted()).toEqual(guides.map((name) => `docs/${name}.md`).toSorted());
});

it('every link leads to an existing file and heading', () => {
  const broken = ['.', 'docs', 'docs/reference'].flatMap(pagesIn).flatMap((page) =>
    linksOf(page)
      .filter(
        ({ target, anchor }) => !existsSync(join(root, target)) || (anchor && !anchorsOf(target).includes(anchor)),
      )
      .map(({ text }) => `${page}: ${text}`),
  );
  expect(broken).toEqual([]);
});

it('the README lists every page', () => {
  const listed = linksOf('README.md').map(({ target }) => target);
  expect(pagesIn('docs').filter((page) => !listed.includes(page))).toEqual([]);
});

it('every page and section that the program or a page names exists', () => {
  const scripts = ['bin', 'release'].flatMap((folder) =>
    readdirSync(join(root, folder)).flatMap((name) => (/\.(m?js|ts)$/.test(name) ? join(folder, name) : [])),
  );
  const mention = /(?:"([^"\n]+)" in )?(?<![\w/])(docs\/[\w./-]+\.md)(?:#([\w-]+))?/g;
  const named = [...sourceFiles(), ...scripts, ...['.', 'docs'].flatMap(pagesIn)].flatMap((file) =>
    [...readFileSync(join(root, file), 'utf8').matchAll(mention)].map(([text, title, page = '', anchor]) => ({
      text: `${file}: ${text}`,
      page,
      anchor: title === undefined ? anchor : anchorOf(title),
    })),
  );
  expect(named.filter(({ text, anchor }) => text.startsWith('src/') && anchor)).not.toEqual([]);
  const broken = named.filter(
    ({ page, anchor }) => !existsSync(join(root, page)) || (anchor && !anchorsOf(page).includes(anchor)),
  );
  expect(broken.map(({ text }) => text)).toEqual([]);
});
