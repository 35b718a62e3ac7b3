/** Converts between a dataset's processing statement and the text of its form. */
import type { Statement } from "#src/audit/declarations/statement.ts";
import { STATEMENT_KEYS } from "#src/compliance/registers/wording.ts";

const LISTS: readonly (keyof Statement)[] = ["subjects", "categories", "specialCategories"];

/** Returns a field's text. A list has one item on each line. */
export function fieldText(statement: Statement, key: keyof Statement): string {
	return [statement[key] ?? []].flat().join("\n");
}

/**
 * Returns only what the user changed, so that a colleague's change to another field is kept. The node validates it.
 * @param fields the form's text by key, and `special`, which is `none` if there are no special categories
 */
export function changesIn(fields: Readonly<Record<string, string>>, shown: Statement): Statement {
	const changed = STATEMENT_KEYS.flatMap((key) => {
		const text = fields[key];
		if (text === undefined || text === fieldText(shown, key)) return [];
		return [[key, LISTS.includes(key) ? text.trim().split(/\s*\n\s*/) : text]];
	});
	const isNewlyNone = fields.special === "none" && shown.specialCategories?.length !== 0;
	return { ...Object.fromEntries(changed), ...(isNewlyNone && { specialCategories: [] }) };
}
