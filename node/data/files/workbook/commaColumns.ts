/**
 * Finds worksheet columns in which some numbers are stored as text with a comma. Numeric cells of such a
 * column are written without a decimal mark, so that the text cells alone determine the mark and cannot
 * change the numeric ones.
 */
import { columnsNamed } from "#src/data/columnOrder.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { isNumberLike, knownNames, MAX_ROWS_ABOVE } from "../header.ts";
import type { SheetRow } from "./sheetRows.ts";

/** The maximum length of a number or a column name. */
const MAX_TEXT_LENGTH = 256;

export class CommaColumns {
	/** The columns that the schema does not read as numbers. Categories and keys keep their spelling. */
	readonly #textNames: ReadonlySet<string>;
	readonly #withTextName = new Set<number>();
	readonly #withComma = new Set<number>();

	constructor(description: DatasetSchema | undefined) {
		this.#textNames = description === undefined ? new Set() : textNamesOf(description);
	}

	add({ number, cells }: SheetRow): void {
		for (const { column, text, isNumber } of cells) {
			if (isNumber || text.length > MAX_TEXT_LENGTH) continue;
			if (text.includes(",") && isNumberLike(text.replace(/[\s']/g, ""))) this.#withComma.add(column);
			if (number <= MAX_ROWS_ABOVE && knownNames([text], this.#textNames) > 0) this.#withTextName.add(column);
		}
	}

	/** @returns columns from 0 */
	found(): number[] {
		return [...this.#withComma.difference(this.#withTextName)];
	}
}

function textNamesOf(description: DatasetSchema): Set<string> {
	const { features, label } = description;
	const names = new Set(columnsNamed(description).map(caseless));
	for (const { name, kind } of columnsOf(features)) if (kind === "number") names.delete(caseless(name));
	if (label.kind === "number") names.delete(caseless(label.column));
	return names;
}

/** Rewrites 1.25 as 125e-2. Returns any other text unchanged. */
export function withoutDecimalMark(text: string): string {
	const [, sign, whole, fraction, exponent = 0] = /^(-?)(\d+)\.(\d+)(?:e([+-]\d+))?$/.exec(text) ?? [];
	if (fraction === undefined) return text;
	return `${sign}${BigInt(whole + fraction)}e${Number(exponent) - fraction.length}`;
}
