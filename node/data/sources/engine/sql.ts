/** Quoting for SQL statements. Importing this file does not load DuckDB. */

/** Quotes an SQL string literal. */
export function sqlText(text: string): string {
	return `'${text.replaceAll("'", "''")}'`;
}

export function sqlList(texts: readonly string[]): string {
	return `[${texts.map(sqlText).join(", ")}]`;
}

/** Quotes an SQL identifier. */
export function sqlName(name: string): string {
	return `"${name.replaceAll('"', '""')}"`;
}
