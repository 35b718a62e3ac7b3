/** What a person has declared about a file's columns, and the parameters that say the same to the node. */
import type { ResultOf } from "../../rpc/types.ts";

/** With `automatic`, the node measures the column. */
export type ColumnKind = ResultOf<"data.draft">["columns"][number]["kind"] | "automatic";

export interface ProposedColumn {
	readonly name: string;
	readonly kind: ColumnKind;
	readonly unit?: string | undefined;
}

export interface Answer {
	readonly kind?: ColumnKind;
	readonly min?: string;
	readonly max?: string;
	readonly unit?: string;
	/** Separated by commas, and quoted as in CSV. */
	readonly categories?: string;
	readonly isCopied?: boolean;
}

/** By the column's name. */
export type Answers = ReadonlyMap<string, Answer>;

/**
 * A column that keeps its proposed kind and has no input is left to the node. One with another kind is always
 * declared, so that the node refuses it if it is incomplete.
 */
export function listDeclarations(columns: readonly ProposedColumn[], answers: Answers) {
	const declared: Record<"bounds" | "categories" | "copyCategories" | "ignore", string[]> = {
		bounds: [],
		categories: [],
		copyCategories: [],
		ignore: [],
	};
	for (const { name, kind: proposed } of columns) {
		const { kind = proposed, min = "", max = "", categories = "", isCopied } = answers.get(name) ?? {};
		const isChanged = kind !== proposed;
		if (kind === "ignored") declared.ignore.push(name);
		else if (kind === "number" || kind === "date") {
			if (isChanged || min || max) declared.bounds.push(`${name}=${min},${max}`);
		} else if (kind === "category") {
			if (isCopied) declared.copyCategories.push(name);
			else if (isChanged || categories) declared.categories.push(`${name}=${categories}`);
		}
	}
	return declared;
}

/** Returns the units that were entered for numeric features. */
export function listUnits(features: readonly ProposedColumn[], answers: Answers): Record<string, string> {
	return Object.fromEntries(
		features.flatMap(({ name, kind: proposed }) => {
			const { kind = proposed, unit = "" } = answers.get(name) ?? {};
			return kind === "number" && unit.trim() !== "" ? [[name, unit.trim()]] : [];
		}),
	);
}
