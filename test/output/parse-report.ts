/**
 * Parses the JSON of an operation into the spelling of rabbitctl's own types, such as `RunEvent` and `Plan`: keys are in
 * camelCase, and what is null or false by default is absent.
 */
export const parseReport = (text: string) =>
  JSON.parse(text, (_, value) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
    const isAbsent = (key: string) => value[key] === null || (value[key] === false && falseByDefault.includes(key));
    const keys = Object.keys(value).filter((key) => !isAbsent(key));
    return Object.fromEntries(keys.map((key) => [camelCase(key), value[key]]));
  });

const falseByDefault = ['already', 'minor', 'unchecked', 'ended'];

/** The name of a node keeps its spelling. */
const camelCase = (key: string): string =>
  key.includes('@') ? key : key.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
