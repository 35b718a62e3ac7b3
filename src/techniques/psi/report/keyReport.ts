/** Builds the report on how a job reads an organization's keys, in one pass and in bounded memory. */

import type { Reading } from "#src/data/keys/fields.ts";
import { type KeyForms, readKey, shownKey, splitKey } from "#src/data/keys/keyForms.ts";
import { fieldNames } from "#src/data/keys/passes.ts";
import { Outcomes, outcomeOf } from "./outcomes.ts";
import type { KeyReport, KeyShape } from "./schema.ts";
import { KeyWarnings } from "./warnings.ts";

/** The maximum number of spellings remembered to detect those that normalization merges. */
const MAX_SPELLINGS = 250_000;
const MERGED_EXAMPLES = 3;
/** The maximum number of shapes per field and outcome. */
const MAX_SHAPES = 200;
const SHOWN_SHAPES = 3;
const SHOWN_CHARACTERS = 60;

export interface KeyReportRequest {
	readonly forms: KeyForms;
	/** Whether the report may quote keys. Otherwise it has only their shapes. */
	readonly withExamples: boolean;
}

/** @param keys the source's raw keys, in blocks */
export async function reportOnKeys(
	keys: AsyncIterable<readonly string[]>,
	{ forms, withExamples }: KeyReportRequest,
): Promise<KeyReport> {
	const outcomes = new Outcomes(forms);
	const shapes = forms.fields.map(() => new Shapes(withExamples));
	const merges = new Merges();
	const warnings = new KeyWarnings(forms);
	for await (const block of keys)
		for (const key of block) {
			const readings = readKey(key, forms);
			const written = splitKey(key, forms);
			for (const [i, reading] of readings.entries())
				shapes[i]!.add(shownKey(written?.[i] ?? key, forms), reading);
			warnings.add(readings);
			if (outcomes.add(readings) === "readable") merges.add(shownKey(key, forms), readings);
		}
	return {
		records: outcomes.records,
		...outcomes.keys,
		...merges.counts,
		mergedExamples: withExamples ? merges.examples : [],
		fields: fieldNames(forms.fields).map((name, i) => ({
			name,
			...outcomes.fields[i]!,
			shapes: shapes[i]!.mostFrequent(),
		})),
		warnings: warnings.all(outcomes.fields),
		isUsable: outcomes.isUsable,
	};
}

/** `Zoë-17` has the shape `Aa-99`. */
function shapeOf(text: string): string {
	return text
		.replace(/[^\p{Lu}\p{N} -@[-`{-~]+/gu, "a")
		.replace(/\p{Lu}+/gu, "A")
		.replace(/\p{N}/gu, "9");
}

function excerpt(text: string): string {
	return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS).toWellFormed()}…` : text;
}

/** The values of one field, grouped by outcome and shape. */
class Shapes {
	readonly #shown: (text: string) => string;
	readonly #byOutcome = new Map<string, Map<string, KeyShape>>();

	constructor(withExamples: boolean) {
		this.#shown = (text) => excerpt(withExamples ? text : shapeOf(text));
	}

	add(written: string, reading: Reading): void {
		const outcome = outcomeOf(reading);
		const shapes = this.#byOutcome.getOrInsert(outcome, new Map());
		const shape = shapeOf(written);
		const known = shapes.get(shape);
		if (known !== undefined) known.records++;
		else if (shapes.size < MAX_SHAPES) {
			const read = typeof reading === "string" ? { read: this.#shown(reading) } : {};
			shapes.set(shape, { outcome, records: 1, written: this.#shown(written), ...read });
		}
	}

	mostFrequent(): KeyShape[] {
		const byRecords = (a: KeyShape, b: KeyShape) => b.records - a.records;
		return [...this.#byOutcome.values()]
			.flatMap((shapes) => [...shapes.values()].sort(byRecords).slice(0, SHOWN_SHAPES))
			.sort(byRecords);
	}
}

/** Tracks keys that are spelled differently but normalize to the same value. */
class Merges {
	readonly examples: string[][] = [];
	/** Maps each normal form to its first spelling. */
	readonly #first = new Map<string, string>();
	readonly #others = new Set<string>();
	#isComplete = true;

	add(written: string, readings: readonly Reading[]): void {
		const normal = readings.map((reading) => (typeof reading === "string" ? reading : "")).join("\n");
		const first = this.#first.get(normal);
		if (first === written || this.#others.has(written)) return;
		if ((first === undefined ? this.#first : this.#others).size === MAX_SPELLINGS) this.#isComplete = false;
		else if (first === undefined) this.#first.set(normal, written);
		else {
			this.#others.add(written);
			if (this.examples.length < MERGED_EXAMPLES) this.examples.push([first, written].map(excerpt));
		}
	}

	get counts(): Pick<KeyReport, "merged" | "mergedAmong"> {
		return { merged: this.#others.size, ...(this.#isComplete ? {} : { mergedAmong: this.#first.size }) };
	}
}
