/**
 * Matches the values that flags, a schema and a mapping name against a coded column, in which each value has two
 * spellings: its stored code and its label.
 */
import { listLookup } from "#src/data/features/categories.ts";
import { valueReader, withoutBlanks } from "#src/data/features/cellCodes.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import { entriesOf, fileNamer, type Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { type CodedValue, findColumn, renumbers } from "./labelChoice.ts";

/** Everything that can name a value of a file. */
export interface Naming {
	/** In the file's terms. */
	readonly schema?: DatasetSchema | undefined;
	readonly mapping?: Mapping | undefined;
	readonly stated?: StatedFormats | undefined;
}

type TextTest = (text: string) => boolean;

/**
 * The names that apply to one column. They match as categories do, so `-9` is `-9.0`. If a label is another number than
 * its code, as after Stata's `encode`, a name could mean two values, and only the spelling that is read counts.
 */
export class NamedCodes {
	/** The missing-value codes that are stated for this column alone. */
	readonly ownMissingCodes: readonly string[];
	readonly #column: FeatureColumn | undefined;
	readonly #isMissingHere: TextTest;
	readonly #isMissingEverywhere: TextTest;
	readonly #isMapped: TextTest;
	readonly #isListed: TextTest;

	/** @param name the column's name in the file */
	constructor(name: string, { schema, mapping = {}, stated = {} }: Naming) {
		const isThis = (other: string) => caseless(other) === caseless(name);
		const inFile = fileNamer(mapping);
		const entry = [...entriesOf(mapping)].find(([shared]) => isThis(inFile(shared)))?.[1];
		const format = Object.entries(stated.formats ?? {}).find(([other]) => isThis(other))?.[1];
		const column = schema && findColumn(schema, name);
		const isKey = testAmong(Object.keys(entry?.values ?? {}).map(withoutBlanks));
		const hasList = column?.kind === "category" || column?.kind === "yes-no";
		const read = hasList ? valueReader(column, {}) : undefined;

		this.ownMissingCodes = [column, entry, format].flatMap((one) => one?.missingValues ?? []);
		this.#column = column;
		this.#isMissingHere = testAmong(this.ownMissingCodes);
		this.#isMissingEverywhere = testAmong(stated.missingValues ?? []);
		this.#isMapped = (text) => isKey(withoutBlanks(text));
		this.#isListed = (text) => read?.(normalText(text)) !== undefined;
	}

	/** Whether a value is declared missing under either spelling. */
	isMissing(value: CodedValue): boolean {
		return !renumbers(value) && value.some((text) => this.#isMissingText(text));
	}

	/**
	 * Returns the text that a value's cells must have for the readers to find the name that applies to it. A missing-value
	 * code comes first, then a mapping, and then the schema's list.
	 * @param isLabelled whether the column's other values are read as their labels
	 */
	spell(value: CodedValue, isLabelled: boolean): string {
		const [code, label] = value;
		const spellings = isLabelled ? [label, code] : [code, label];
		const usual = spellings[0]!;
		if (renumbers(value)) return usual;

		const named = spellings.find((text) => this.#isMissingText(text)) ?? spellings.find(this.#isMapped);
		if (named !== undefined || this.#isListed(usual)) return named ?? usual;
		// Every yes-no column accepts 0 and 1, which does not make `0 = unknown` an answer.
		if (isLabelled && this.#column?.kind === "yes-no" && /^[01]$/.test(code))
			return this.#isMissingEverywhere(code) ? "" : label;
		// Unrelated texts can share a bucket.
		if (this.#column?.kind === "category" && this.#column.hashed) return usual;
		return spellings.find(this.#isListed) ?? usual;
	}

	/**
	 * Returns the text for a value that the file itself declares missing. It is empty, unless the mapping translates the
	 * value, or the schema lists a code such as Stata's `.a`, which can mean nothing else.
	 */
	spellDeclaredMissing(value: CodedValue): string {
		const [code] = value;
		const isCategory = this.#column?.kind === "category" && !this.#column.hashed;
		if (this.isMissing(value)) return "";
		if (isCategory && /^\.[a-z_]$/i.test(code) && this.#isListed(code)) return code;
		return value.find(this.#isMapped) ?? "";
	}

	/** As in any file, a code for all columns does not override a value that is listed under the same text. */
	#isMissingText(text: string): boolean {
		return this.#isMissingHere(text) || (this.#isMissingEverywhere(text) && !this.#isListed(text));
	}
}

function testAmong(names: readonly string[]): TextTest {
	const lookup = listLookup(names.map((name) => [name, 1]));
	return (text) => lookup(text) !== undefined;
}
