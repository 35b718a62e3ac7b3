/** One column of an SPSS, Stata or SAS file, and the text of its cells. */
import { markAsText } from "../../storedNumbers.ts";
import type { StoredVariable, Value } from "../readstat/readStat.ts";
import {
	countsSeconds,
	type DateWriter,
	findDateWriter,
	isPlainSasFormat,
	type Program,
	stripWidth,
} from "./displayFormats.ts";
import { formatDouble, formatExponential, formatFloat32 } from "./numberText.ts";

/** Value labels, by the name of their set. */
export type LabelSets = ReadonlyMap<string, ReadonlyMap<Value, string>>;

/** A label without the white space around it. Unlike `trim`, this includes U+0085 and the ASCII separators. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: registered datasets were read so
const TRIMMED = /[^\p{White_Space}\x1c-\x1f](?:.*[^\p{White_Space}\x1c-\x1f])?/su;

export function isEmpty(value: Value): boolean {
	return value === "" || Number.isNaN(value);
}

export class Variable {
	readonly name: string;
	readonly description: string;
	readonly isText: boolean;
	readonly isSeconds: boolean;
	/** Whether its values have labels that are not at hand. */
	readonly lacksLabels: boolean;
	readonly writeDate: DateWriter | undefined;
	readonly labels = new Map<Value, string>();
	/** The labels of a date's values, or else of the values that are declared missing. */
	readonly specialLabels = new Map<Value, string>();
	readonly #isFloat32: boolean;
	readonly #missingRanges: readonly (readonly [Value, Value])[];

	/** @param catalog SAS's labels, by format without its width */
	constructor(stored: StoredVariable, program: Program, labelSets: LabelSets, catalog: LabelSets) {
		const { labelSet, missingBounds } = stored;
		const format = program === "Stata" ? stored.format : stripWidth(stored.format);
		this.name = stored.name;
		this.description = stored.label;
		this.isText = stored.type === "text";
		this.#isFloat32 = stored.type === "float32";
		this.writeDate = this.isText ? undefined : findDateWriter(program, format);
		this.isSeconds = !this.isText && countsSeconds(program, format);
		this.#missingRanges = missingBounds.flatMap((low, index) =>
			index % 2 === 0 ? [[low, missingBounds[index + 1]!] as const] : [],
		);

		const isBuiltIn = this.writeDate !== undefined || this.isSeconds || isPlainSasFormat(format);
		// Before version 13, nothing marks the end of a Stata file, where its labels are.
		const isUndefined = program === "Stata" && labelSet !== "" && !labelSets.has(labelSet);
		this.lacksLabels = isUndefined || (program === "SAS" && !isBuiltIn && !catalog.has(format));
		this.#sortLabels(catalog.get(format) ?? (labelSet === "" ? undefined : labelSets.get(labelSet)));
	}

	#sortLabels(given: ReadonlyMap<Value, string> = new Map()): void {
		const isDate = this.writeDate !== undefined;
		for (const [value, untrimmed] of given) {
			const label = TRIMMED.exec(untrimmed)?.[0];
			if (label === undefined || isEmpty(value)) continue;
			if (!this.isMissingCode(value)) (isDate ? this.specialLabels : this.labels).set(value, label);
			else if (!isDate) this.specialLabels.set(value, label);
		}
		if (isDate) return;
		for (const [low, high] of this.#missingRanges)
			if (low === high && !this.specialLabels.has(low)) this.specialLabels.set(low, this.writeCode(low));
	}

	/** Whether a value is one like Stata's .a or SAS's .A. */
	isTag(value: Value): boolean {
		return (typeof value === "string") !== this.isText;
	}

	isMissingCode(value: Value): boolean {
		return this.isTag(value) || this.#missingRanges.some(([low, high]) => low <= value && value <= high);
	}

	/** Returns a stored value as text, without its label or its date format. */
	writeCode(value: Value): string {
		if (typeof value === "string") return this.isText ? value : `.${value}`;
		if (Number.isSafeInteger(value)) return String(value);
		const text = this.#isFloat32 ? formatFloat32(value) : formatDouble(value);
		// Under a stated decimal comma, 1.234 would be read as 1234.
		return /^-?[1-9]\d{0,2}\.\d{3}$/.test(text) ? `${text}0` : text;
	}

	/** Returns a value's text in the table. `respelled` overrides that of some codes. */
	writeCell(value: Value, isLabelled: boolean, respelled?: ReadonlyMap<string, string>): string {
		if (isEmpty(value)) return "";
		const override = respelled?.get(this.writeCode(value));
		if (override !== undefined) return override;
		if (this.isMissingCode(value)) return "";
		// No date looks like a number with an exponent, so the node reports the cell.
		if (this.writeDate && typeof value === "number") return this.writeDate(value) ?? formatExponential(value);
		const text = (isLabelled ? this.labels.get(value) : undefined) ?? this.writeCode(value);
		return this.isText ? markAsText(text) : text;
	}
}
