/** Divides the keys of a job into the sections of its page. */
import { type KeyRow, topLevelKey } from "../keys.ts";

/** A key of a section, with the rows of all its variants and of the keys below it. */
export interface Entry {
	readonly key: string;
	readonly rows: readonly KeyRow[];
}

/** Whether the key, or one below it, has different rows for different choices. */
export const hasSeveralMeanings = ({ rows }: Entry) => new Set(rows.map(({ key }) => key)).size < rows.length;

export interface Section {
	/** The key of its mapping or list, or empty for the top level. */
	readonly key: string;
	/** The row of that key. */
	readonly head: KeyRow | undefined;
	/** If one key selects the others, as `model.kind` does, a row for each of its values. */
	readonly choices: readonly KeyRow[];
	readonly entries: readonly Entry[];
}

/** A mapping below the top level gets its own section if it has this many choices. */
const MANY_CHOICES = 4;

const isBelow = (key: string, parent: string) =>
	parent === "" || key.startsWith(`${parent}.`) || key.startsWith(`${parent}[]`);

/** `model.layers[].kind` gives `model.layers`. */
const parentOf = (key: string) => key.replace(/(\[\])?\.?[^.]+$/, "");

/** Returns the key directly below `parent` that contains `key`. */
function childOf(parent: string, key: string): string {
	return parent + /^(\[\])?\.?[^.[]+/.exec(key.slice(parent.length))![0];
}

function sectionKeys(rows: readonly KeyRow[]): Set<string> {
	const choices = Map.groupBy(
		rows.filter(({ isChoice }) => isChoice),
		({ key }) => parentOf(key),
	);
	const isSection = (key: string) =>
		key === topLevelKey(key)
			? rows.some((row) => isBelow(row.key, key))
			: (choices.get(key)?.length ?? 0) >= MANY_CHOICES;
	return new Set(["", ...rows.map(({ key }) => key).filter(isSection)]);
}

/** Returns the sections and their keys in the schema's order, except that the required top-level keys come first. */
export function sectionsOf(unsorted: readonly KeyRow[]): Section[] {
	const required = new Set(unsorted.filter(({ fallback }) => fallback === "required").map(({ key }) => key));
	const rank = ({ key }: KeyRow) => (required.has(topLevelKey(key)) ? 0 : 1);
	const rows = unsorted.toSorted((a, b) => rank(a) - rank(b));
	const keys = [...sectionKeys(rows)];
	const bySection = Map.groupBy(rows, (row) => keys.findLast((key) => isBelow(row.key, key)));

	return keys.map((key) => {
		// A condition on a key outside the section already stands in the row of the section's own key.
		const own = (bySection.get(key) ?? [])
			.filter((row) => key !== "" || !keys.includes(row.key))
			.map((row) => ({ ...row, conditions: row.conditions.filter((one) => isBelow(one.key, key)) }));
		const choices = own.filter((row) => row.isChoice && parentOf(row.key) === key);
		const byChild = Map.groupBy(
			own.filter((row) => !choices.includes(row)),
			(row) => childOf(key, row.key),
		);
		return {
			key,
			head: rows.find((row) => row.key === key),
			choices,
			entries: [...byChild].map(([child, rows]) => ({ key: child, rows })),
		};
	});
}
