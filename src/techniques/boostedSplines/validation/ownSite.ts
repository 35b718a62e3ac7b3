/** One participant's side of the tests: its records, and what the models predict for them. */

import type { CodedRecords } from "#src/data/dataset.ts";
import { decodeTime, isEvent } from "#src/data/survivalLabel.ts";
import {
	numberUnits,
	type ScoredRows,
	selectRows,
	splitColumns,
} from "#src/learning/performance/localRows.ts";
import type { PooledQuestion } from "#src/learning/performance/pooled/settings.ts";
import { findFollowUpEnd, interpolateHazard, predictRisks } from "#src/learning/survival/survivalForm.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { decodeModel } from "../model/encoding.ts";
import { type BoostedSplinesModel, predict } from "../model/model.ts";

export interface Membership {
	/** This organization's peer id. */
	readonly peer: string | undefined;
	/** Whether its policy forbids to reveal its own performance. */
	readonly withholdsRow: boolean;
}

/** A scored row's outcome, time, score and unit. */
const OTHER_FIELDS = 4;

export class OwnSite {
	/** The index among the job's sites. */
	readonly index: number;
	readonly withholdsRow: boolean;
	readonly #records: CodedRecords;
	#testRows: ScoredRows | undefined;
	#allRows: ScoredRows | undefined;

	constructor(records: CodedRecords, index: number, { withholdsRow }: Membership) {
		this.#records = records;
		this.index = index;
		this.withholdsRow = withholdsRow;
	}

	estimateBytes(): number {
		const kept = [this.#testRows, this.#allRows].filter((rows) => rows !== undefined);
		return sumOf(
			kept.map(({ outcomes, predictions }) => outcomes.byteLength * (predictions.length + OTHER_FIELDS)),
		);
	}

	/** Returns the test set with a model's predictions. The arguments must be the same in every call. */
	scoreTestSet(model: Uint8Array, question: PooledQuestion): ScoredRows {
		if (this.#testRows === undefined) {
			const rows = listTestRows(this.#records);
			this.#testRows = selectRows(scoreRecords(this.#records, model, question, rows), rows);
		}
		return this.#testRows;
	}

	/** Returns all records with a model's predictions. The arguments must be the same in every call. */
	scoreAll(model: Uint8Array, question: PooledQuestion): ScoredRows {
		this.#allRows ??= scoreRecords(this.#records, model, question);
		return this.#allRows;
	}
}

/** A person's rows all belong to the side of the first, as in the fit. */
function listTestRows({ rows, heldOut, personStarts }: CodedRecords): Uint32Array {
	const chosen: number[] = [];
	for (let unit = 0; unit < (personStarts ? personStarts.length - 1 : rows); unit++) {
		const [start, end] = personStarts ? [personStarts[unit]!, personStarts[unit + 1]!] : [unit, unit + 1];
		if (heldOut?.[start] === 1) for (let row = start; row < end; row++) chosen.push(row);
	}
	return Uint32Array.from(chosen);
}

/** Returns [all rows, outputs], with zeros outside the chosen rows. */
function predictChosen(model: BoostedSplinesModel, { rows, features }: CodedRecords, chosen: Uint32Array) {
	const [columns, outputs] = [model.columns, model.intercept.length];
	const codes = new Float64Array(chosen.length * columns);
	for (const [i, row] of chosen.entries())
		codes.set(features.subarray(row * columns, (row + 1) * columns), i * columns);

	const predicted = predict(model, codes);
	const all = new Float64Array(rows * outputs);
	for (const [i, row] of chosen.entries())
		all.set(predicted.subarray(i * outputs, (i + 1) * outputs), row * outputs);
	return all;
}

/** @param chosen the only rows whose predictions are valid, if not all */
function scoreRecords(
	records: CodedRecords,
	encoded: Uint8Array,
	question: PooledQuestion,
	chosen?: Uint32Array,
): ScoredRows {
	const { features, labels, personStarts } = records;
	const model = decodeModel(encoded);
	const outputs = chosen === undefined ? predict(model, features) : predictChosen(model, records, chosen);
	// Every row counts equally, as in the fit. Persons only cluster the intervals.
	const persons = personStarts && { units: numberUnits(personStarts) };
	if (question.task !== "survival")
		return { ...persons, predictions: splitColumns(outputs, model.intercept.length), outcomes: labels };

	// The scores of two models have different origins. Their log cumulative hazards at one time can be compared.
	const { horizons } = question;
	const baseline = model.baseline!;
	const origin = Math.log(
		interpolateHazard(baseline, horizons[horizons.length >> 1] ?? findFollowUpEnd(baseline)),
	);
	return {
		...persons,
		predictions: splitColumns(predictRisks(baseline, outputs, horizons), horizons.length),
		outcomes: labels.map((label) => Number(isEvent(label))),
		times: labels.map(decodeTime),
		scores: Number.isFinite(origin) ? outputs.map((score) => score + origin) : outputs,
	};
}
