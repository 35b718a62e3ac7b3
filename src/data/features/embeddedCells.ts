/** Lets a caller choose the codes of texts and images. Otherwise a reader gives 0 to every cell that is not missing. */
import { hash } from "node:crypto";
import type { ReadColumn } from "./cellCodes.ts";
import { type EmbeddedColumn, isEmbedded } from "./embeddedColumns.ts";
import type { Features } from "./featureColumns.ts";

interface Schema {
	readonly features: Features;
	readonly derivation?: { readonly from: Schema } | undefined;
}

/**
 * Returns a schema for readers only: it holds functions, and cannot be stored or sent.
 * @param codeOf receives each normalized text, or name of an image as it is written, at least once
 */
export function withCellCodes<Given extends Schema>(
	schema: Given,
	codeOf: (column: EmbeddedColumn, cell: string) => number,
): Given {
	const { features, derivation } = schema;
	if (!("columns" in features)) return schema;
	const columns = features.columns.map((column) =>
		isEmbedded(column) ? { ...column, cellCode: (cell: string) => codeOf(column, cell) } : column,
	);
	return {
		...schema,
		features: { ...features, columns },
		...(derivation && { derivation: { ...derivation, from: withCellCodes(derivation.from, codeOf) } }),
	};
}

/** Returns a text or image column whose codes are 48-bit digests of its cells, and undefined for any other column. */
export function digestColumn(column: ReadColumn): ReadColumn | undefined {
	if (!isEmbedded(column)) return undefined;
	return { ...column, cellCode: (cell) => hash("sha256", cell, "buffer").readUIntLE(0, 6) };
}

/** Keeps the texts and images that a reader meets in memory. A cell's code is its place in its column's list. */
export class EmbeddedCells<Given extends Schema> {
	/** The schema to read with. */
	readonly schema: Given;
	readonly #lists = new Map<string, string[]>();

	constructor(schema: Given) {
		this.schema = withCellCodes(schema, ({ name }, cell) => this.of(name).push(cell) - 1);
	}

	of(column: string): string[] {
		return this.#lists.getOrInsert(column, []);
	}
}
