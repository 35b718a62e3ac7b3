/**
 * Scores a participant's records with the current model, giving residuals for a step and losses for an
 * evaluation.
 */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { Rows } from "#src/data/batches/plannedBatches.ts";
import { unitOf } from "#src/learning/formats/describedRecords.ts";
import { exampleLoss, exampleScore } from "#src/learning/loss.ts";
import type { QualityRecords } from "#src/learning/measures/quality/qualityTally.ts";
import type { Task } from "#src/learning/model.ts";
import type { Evaluation } from "#src/learning/trainer.ts";
import { sumOfSquares } from "#src/statistics/sumOf.ts";
import { addExactly } from "../../training/evaluation/exactEvaluation.ts";
import { LOSS_BOUND } from "../../training/evaluation/metrics.ts";
import { binned } from "../bins/binnedRecords.ts";
import type { Table } from "../job/table.ts";
import { treeRecordCap } from "../job/treeJob.ts";
import { addScores, applyLink } from "../model/treeModel.ts";
import { type Example, gridFor, NEWTON_FACTOR, onGrid, type Step } from "../state/step.ts";
import { decodeTree, type TreeState } from "../state/treeState.ts";
import { forEachUnit, type PersonRows } from "./units.ts";

/** The log loss of a probability that is 0 in double precision. The sums have room for a mean of {@link LOSS_BOUND}. */
const MAX_UNCAPPED_LOSS = 745;

/** Caches the bins and scores of a participant's records between rounds. */
export class Examples {
	readonly #table: Table;
	readonly #records: Rows;
	#edges: string | undefined;
	#bins: Uint16Array = new Uint16Array();
	readonly #scores: Float64Array;
	/** The number of trees that the scores include. */
	#trees = 0;
	/** The last included tree. It is not certified yet, so the job may replace it. */
	#newest: Uint8Array = new Uint8Array();

	constructor(table: Table, records: Rows) {
		this.#table = table;
		this.#records = records;
		this.#scores = new Float64Array(records.rows * table.outputs);
	}

	/** Returns the cache's size in bytes for this many records. */
	static bytesFor({ columns, outputs }: Table, rows: number): number {
		return rows * (Uint16Array.BYTES_PER_ELEMENT * columns.length + Float64Array.BYTES_PER_ELEMENT * outputs);
	}

	/** @param samplingRate the probability that each record or person joins the round */
	addTo(histograms: Float64Array, step: Step, state: TreeState, samplingRate: number): void {
		this.#follow(step, state);
		const { task, outputs, columns, person, spec } = this.#table;
		const { labels } = this.#records;
		const { centre, spread } = state.output;
		const [residual, curvature] = [new Float64Array(outputs), new Float64Array(outputs)];
		const grid = gridFor(person?.rowsPerPerson ?? 1, treeRecordCap(spec));
		const example: Example = {
			bins: this.#bins,
			offset: 0,
			label: 0,
			score: 0,
			residual,
			curvature,
			weight: 1,
			grid,
		};
		const add = (row: number): void => {
			example.offset = row * columns.length;
			example.label = labels[row]!;
			for (let k = 0; k < outputs; k++) residual[k] = centre + spread * this.#scores[row * outputs + k]!;
			example.score = residual[0]!;
			differentiate(task, example, spread);
			step.add(histograms, example);
		};
		forEachUnit(this.#records, person, samplingRate, (rows) => {
			example.weight = 1 / rows.length;
			for (const row of rows) add(row);
		});
	}

	/** A person counts as one example, with the mean loss and score of their rows. */
	evaluate(step: Step, state: TreeState): Evaluation {
		this.#follow(step, state);
		const { task, outputs, person, spec } = this.#table;
		const cap = spec.privacy.mechanism === "none" ? MAX_UNCAPPED_LOSS : LOSS_BOUND;
		const { labels } = this.#records;
		const { centre, spread } = state.output;
		const logits = new Float32Array(outputs);
		const sums = { lossSum: 0, correct: 0, examples: 0 };
		forEachUnit(this.#records, person, 1, (rows) => {
			let [losses, scores] = [0, 0];
			for (const row of rows) {
				for (let k = 0; k < outputs; k++) logits[k] = centre + spread * this.#scores[row * outputs + k]!;
				const loss = exampleLoss(task, logits, labels[row]!);
				losses += loss < cap ? onGrid(loss) : cap;
				scores += onGrid(exampleScore(task, logits, labels[row]!));
			}
			addExactly(sums, losses / rows.length, scores / rows.length);
		});
		return sums;
	}

	/** Returns the predictions for all records, or for the rows drawn of each person, in the label's unit. */
	predicted(step: Step, state: TreeState, person: PersonRows | undefined): QualityRecords {
		this.#follow(step, state);
		const { task, outputs: width, spec } = this.#table;
		const { centre, spread } = state.output;
		const { factor, offset } = unitOf(spec.data.description) ?? { factor: 1, offset: 0 };
		const inUnit = (value: number) => factor * value + offset;
		const outputs = new Float64Array(this.#scores.length);
		const labels = new Float64Array(this.#records.rows);
		const starts = [0];
		let at = 0;
		forEachUnit(this.#records, person, 1, (rows) => {
			for (const row of rows) {
				const own = outputs.subarray(at * width, (at + 1) * width);
				for (let k = 0; k < width; k++) own[k] = inUnit(centre + spread * this.#scores[row * width + k]!);
				if (task !== "regression") applyLink(task, own);
				labels[at++] = inUnit(this.#records.labels[row]!);
			}
			if (person !== undefined) starts.push(at);
		});
		const classes = task === "regression" ? 0 : Math.max(2, width);
		const personStarts = person && Uint32Array.from(starts);
		return { predictions: { classes, outputs, labels }, personStarts, centre: inUnit(centre) };
	}

	#follow({ edges }: Step, { terms, trees }: TreeState): void {
		const name = JSON.stringify(edges);
		if (name !== this.#edges) this.#bins = binned(this.#table.encoder, edges, this.#records);
		const newest = trees[this.#trees - 1];
		if (name !== this.#edges || newest === undefined || !equalBytes(newest, this.#newest)) {
			this.#scores.fill(0);
			this.#trees = 0;
		}
		addScores(
			{ terms, trees: trees.slice(this.#trees).map(decodeTree) },
			this.#bins,
			this.#records.rows,
			this.#scores,
		);
		this.#edges = name;
		this.#trees = trees.length;
		this.#newest = trees.at(-1) ?? this.#newest;
	}
}

/** Replaces the scores in `residual` by the residuals, and fills in the curvatures. */
function differentiate(task: Task, { label, residual, curvature }: Example, spread: number): void {
	if (task === "regression") {
		residual[0] = (label - residual[0]!) / spread / NEWTON_FACTOR;
		curvature[0] = 1;
		return;
	}
	applyLink(task, residual);
	// With one output per class, every error is counted in two outputs.
	const scale = task === "binary" ? 1 : Math.SQRT1_2;
	for (let k = 0; k < residual.length; k++) {
		const probability = residual[k]!;
		residual[k] = scale * ((task === "binary" ? label : Number(label === k)) - probability);
		curvature[k] = scale * NEWTON_FACTOR * probability * (1 - probability);
	}
	// The norm of p (1 - p) peaks at three equally likely classes, slightly above its value for two.
	const excess = Math.sqrt(sumOfSquares(curvature));
	if (excess > 1) for (let k = 0; k < curvature.length; k++) curvature[k]! /= excess;
}
