/**
 * A Rolldown plugin that defers the imports that oclif and undici make at once, but most commands never use: globs,
 * templates, spinners, HTTP/2. If an update changes these lines, test/release/chunks.test.ts fails.
 */
export const lazyImports = {
  name: 'lazy-imports',
  transform: {
    filter: { id: /[/\\]@oclif[/\\]core[/\\]lib[/\\]|[/\\]undici[/\\]lib[/\\]dispatcher[/\\]client\.js$/ },
    handler: (code) =>
      code
        // TypeScript uses a name such as `ejs_1` only to read a member. oclif's own files have effects when they load.
        .replace(
          /^const (\w+_1) = ((?:__importDefault\()?require\("[^.][^"]*"\)\)?);$/gm,
          'const $1 = new Proxy({}, { get: (_, key) => $2[key] });',
        )
        .replace(/^const connectH2 = (require\(.*\))$/m, 'const connectH2 = (...given) => $1(...given)'),
  },
};
