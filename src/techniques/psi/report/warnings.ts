/** Reasons why a job may miss records that both organizations have, each with its remedy. */

import type { Reading } from "#src/data/keys/fields.ts";
import type { KeyForms } from "#src/data/keys/keyForms.ts";
import { fieldNames } from "#src/data/keys/passes.ts";
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { expectedRecall } from "../defaultPasses.ts";
import type { OutcomeCounts } from "./schema.ts";

const WANTED_RECALL = 0.95;
/** A problem that affects a smaller share of a field's values is treated as typos. */
const NOTABLE_SHARE = 0.05;
/** Two key columns are often one identifier, such as a ward and a number. */
const FEWEST_FUZZY_FIELDS = 3;

/** This warning depends only on the job, so any party may see it. */
export function lowRecallWarning({ fields, passes }: KeyForms): AnswerWarning | undefined {
	if (!Array.isArray(passes)) return undefined;
	const recall = expectedRecall(fields, passes);
	if (recall >= WANTED_RECALL) return undefined;
	return {
		code: "psi.low_recall",
		message: `On records with as many errors as FEBRL's, these passes find only about ${Math.floor(100 * recall)} % of the true pairs. Add fields or passes, give each field its most specific kind, or with passes: auto lower data.maximumRecords.`,
	};
}

/** Traits of a normal form that the other organization may write differently, which no node can see. */
const FORMATS = [
	{
		code: "psi.digit_groups",
		pattern: /\d[-_.,:/\\']+\d/,
		advice:
			"have separators between digits, so 12-345 does not match 12345 or 12.345. If the other organization writes them differently, use kind: date for dates, else kind: digits or --ignore-separators, which also merge 12-345 with 123-45.",
	},
	{
		code: "psi.leading_zeros",
		pattern: /^0\d+$/,
		advice:
			"have leading zeros, so 00123 does not match 123. If the other organization stores them as numbers, use --ignore-leading-zeros, or ignoreLeadingZeros: true in a job file.",
	},
] as const;

/** Collects what the warnings about an organization's own keys depend on. */
export class KeyWarnings {
	readonly #forms: KeyForms;
	/** For each field, how many values have each of the {@link FORMATS}. */
	readonly #formats: number[][];
	/** Records whose key has many fields, separate or joined in one text. */
	#withManyFields = 0;

	constructor(forms: KeyForms) {
		this.#forms = forms;
		this.#formats = forms.fields.map(() => FORMATS.map(() => 0));
	}

	add(readings: readonly Reading[]): void {
		let fields = 0;
		for (const [i, reading] of readings.entries()) {
			const parts = typeof reading === "string" ? reading.split(";") : [""];
			fields += parts.length;
			if (this.#forms.fields[i]!.kind === "date") continue;
			for (const [format, { pattern }] of FORMATS.entries())
				if (parts.some((part) => pattern.test(part))) this.#formats[i]![format]!++;
		}
		if (fields >= FEWEST_FUZZY_FIELDS) this.#withManyFields++;
	}

	/** @param outcomes the outcome counts of each field */
	all(outcomes: readonly OutcomeCounts[]): AnswerWarning[] {
		const ofFields = fieldNames(this.#forms.fields).flatMap((name, i) => [
			...unreadWarning(name, outcomes[i]!),
			...this.#formatWarnings(name, this.#formats[i]!, outcomes[i]!),
		]);
		const ofJob = [lowRecallWarning(this.#forms), this.#singlePassWarning()];
		return [...ofFields, ...ofJob.filter((warning) => warning !== undefined)];
	}

	#formatWarnings(name: string, counts: readonly number[], { readable }: OutcomeCounts): AnswerWarning[] {
		// With passes, other fields compensate for a few such values.
		const fewest = this.#forms.passes === undefined ? 0 : NOTABLE_SHARE * readable;
		return FORMATS.flatMap(({ code, advice }, format) =>
			counts[format]! > fewest
				? [{ code, message: `${counts[format]} values of field ${name} ${advice}` }]
				: [],
		);
	}

	#singlePassWarning(): AnswerWarning | undefined {
		if (this.#forms.passes !== undefined || this.#withManyFields === 0) return undefined;
		return {
			code: "psi.single_pass",
			message:
				"All fields of a key must agree, so one typing error or missing value loses a match. To link people between two organizations, use a PSI job file with keys.passes: auto (docs/how-to/psi.md).",
		};
	}
}

function unreadWarning(name: string, { readable, unreadable }: OutcomeCounts): AnswerWarning[] {
	if (unreadable <= NOTABLE_SHARE * (readable + unreadable)) return [];
	const message = `${unreadable} values of field ${name} cannot be read and match nobody. Check the field's kind and the order of the key columns; in a date, the order of day and month, since the remaining dates may be misread.`;
	return [{ code: "psi.unreadable_field", message }];
}
