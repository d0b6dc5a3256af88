/** The command has already assembled the report's text and tables, so this formatter adds nothing. */
export { formatValue } from './string.js';
export { formatRows } from './table.js';
