/**
 * One organization's side of split learning: its columns of the aligned records, its part of the model and
 * its contribution to each round. Only the returned vector leaves the node, and it is masked.
 */

import { AlthingError } from "#crypto/error.ts";
import type { Dataset } from "../../data/dataset.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { PARTITIONS } from "../../privacy/budget/records.ts";
import { Noise, samplerDistanceAt } from "../../privacy/kernel/noise.ts";
import { alignmentVector } from "./alignment.ts";
import { backward, clipRows, forward, initialPart, parameterCountOf, type Widths } from "./denseNetwork.ts";
import { errorsAtCut, scoreOf, type TopPart } from "./labelHolder.ts";
import type { OwnPart } from "./ownPart.ts";
import { StepNoise, stepped } from "./privateStep.ts";
import { errorsBefore, purposeOf, type RoundPurpose, recordsOf } from "./schedule.ts";
import {
	EVENTS_OF_FEATURES,
	EVENTS_OF_LABELS,
	GRADIENT,
	LOSS_BOUND,
	MAX_INTEGER,
	MAX_PART,
	type VerticalPlan,
} from "./verticalPlan.ts";
import type { VerticalJob } from "./verticalSpec.ts";
import type { VerticalState } from "./verticalState.ts";

export interface VerticalContribution {
	/** The vector modulo 2^32, including this participant's noise share. */
	readonly vector: Uint32Array;
	/** The part for the next round. It must be stored durably before the vector is sent. */
	readonly part: OwnPart;
	/** The names of the privacy events whose results the vector reveals. */
	readonly participations: readonly string[];
}

export interface PartyOptions {
	readonly spec: VerticalJob;
	readonly plan: VerticalPlan;
	/** This organization's columns of the intersection, in the aligned order and scaled by public bounds. */
	readonly dataset: Dataset;
	/** The 32-byte digest of that order, equal at all aligned participants. */
	readonly digest: Uint8Array;
	/** Whether this organization holds the labels. */
	readonly holdsLabels: boolean;
	/** The system's random generator, which supplies 32 secret bytes per call. */
	readonly random: (length: number) => Uint8Array;
}

/** Whether a dataset's label has the job's classes, in the same order. */
export function hasClasses({ label }: Pick<DatasetSchema, "label">, classes: readonly string[]): boolean {
	return (
		label.kind === "class" &&
		label.classes.length === classes.length &&
		label.classes.every((name, i) => name === classes[i])
	);
}

const NOTHING = new Float64Array(0);

export class VerticalParty {
	readonly #options: PartyOptions;
	readonly #bottom: Widths;
	readonly #top: Widths | undefined;
	readonly #bottomNoise: StepNoise | undefined;
	readonly #topNoise: StepNoise | undefined;

	/** @throws AlthingError `vertical.too_large` if this organization's part has too many parameters */
	constructor(options: PartyOptions) {
		this.#options = options;
		const { spec, plan, dataset, holdsLabels } = options;
		const { model, privacy, training, data } = spec;
		const inputs = dataset.columns.length;
		const outputs = data.classes.length === 2 ? 1 : data.classes.length;
		this.#bottom = model.kind === "split_network" ? [inputs, ...model.bottom, plan.cut] : [inputs, plan.cut];
		this.#top = model.kind === "split_network" && holdsLabels ? [plan.cut, ...model.top, outputs] : undefined;
		const parameters = parameterCountOf(this.#bottom);
		if (parameters > MAX_PART) {
			throw new AlthingError(
				"vertical.too_large",
				`This organization's part would have ${parameters} parameters, but at most ${MAX_PART} are allowed. Use fewer hidden units.`,
			);
		}
		if (privacy.mechanism === "none") return;
		const noise = (widths: Widths) =>
			new StepNoise(plan.noiseMultiplier, parameterCountOf(widths), privacy.gradientNorm, training.batch);
		this.#bottomNoise = noise(this.#bottom);
		if (this.#top !== undefined) this.#topNoise = noise(this.#top);
	}

	/**
	 * An upper bound on the total variation distance, per value, between any noise drawn here and its exact
	 * distribution.
	 */
	get samplerDistance(): number {
		const { spec, plan } = this.#options;
		const share = spec.privacy.mechanism === "none" ? 0 : samplerDistanceAt(plan.sigmaLocal);
		return Math.max(share, this.#bottomNoise?.distance ?? 0, this.#topNoise?.distance ?? 0);
	}

	/**
	 * Computes the vector for one round.
	 * @param part the part that the last contribution returned; undefined before the first
	 */
	contribute(round: number, state: VerticalState, part: OwnPart | undefined): VerticalContribution {
		const { plan } = this.#options;
		const step = purposeOf(plan.schedule, round);
		const before = part ?? this.#initial();
		const own = this.#caughtUp(before, state, errorsBefore(plan.schedule, round));
		// The update to this part may belong to an earlier epoch, during which this organization was offline.
		const moved =
			own.bottom === before.bottom
				? []
				: [`${GRADIENT}/${Math.floor((own.errorsTaken - 1) / plan.schedule.trainChunks)}`];
		const { participations, ...contribution } = this.#contribution(step, state, own);
		return { ...contribution, participations: [...new Set([...participations, ...moved])] };
	}

	#contribution(step: RoundPurpose, state: VerticalState, own: OwnPart): VerticalContribution {
		const { holdsLabels } = this.#options;
		switch (step.kind) {
			case "align":
				return { vector: this.#alignment(), part: own, participations: [] };
			case "forward":
				return {
					vector: this.#encoded(step, this.#outputs(own, this.#rowsOf(state, step))),
					part: own,
					participations: EVENTS_OF_FEATURES.map((event) => `${event}/${step.epoch}`),
				};
			case "backward": {
				if (!holdsLabels) return { vector: this.#encoded(step), part: own, participations: [] };
				const answered = this.#answered(own, state, step);
				return {
					vector: this.#encoded(step, answered.answered?.errors),
					part: answered,
					participations: EVENTS_OF_LABELS.map((event) => `${event}/${step.epoch}`),
				};
			}
			case "score":
				return {
					vector: this.#encoded(
						step,
						undefined,
						holdsLabels ? this.#score(own, state, step.epoch) : undefined,
					),
					part: own,
					// These were charged with the epoch's errors, unless this organization was unable to send any.
					participations: holdsLabels ? EVENTS_OF_LABELS.map((event) => `${event}/${step.epoch}`) : [],
				};
		}
	}

	#initial(): OwnPart {
		const { random } = this.#options;
		return {
			errorsTaken: 0,
			bottom: initialPart(this.#bottom, random(32)),
			...(this.#top === undefined ? {} : { top: initialPart(this.#top, random(32)) }),
		};
	}

	/** Applies the latest errors. Errors of batches that this organization missed are gone, and are skipped. */
	#caughtUp(part: OwnPart, state: VerticalState, returned: number): OwnPart {
		if (part.errorsTaken >= returned) return part;
		const { spec, plan } = this.#options;
		const { errors } = state;
		const last = returned - 1;
		if (errors === undefined || errors.step !== last) return { ...part, errorsTaken: returned };
		const { trainChunks } = plan.schedule;
		const epoch = Math.floor(last / trainChunks);
		const rows = this.#rowsOf(state, { kind: "forward", part: "train", epoch, chunk: last % trainChunks });
		const pass = forward(this.#bottom, part.bottom, this.#features(rows), rows.length);
		const { sum } = backward(this.#bottom, part.bottom, pass, errors.values, this.#gradientNorm);
		this.#bottomNoise?.add(sum, `bottom/${epoch}`);
		const { batch, learningRate } = spec.training;
		return { ...part, errorsTaken: returned, bottom: stepped(part.bottom, sum, batch, learningRate) };
	}

	/** Returns this organization's outputs for rows of its table, in units of their norm. */
	#outputs({ bottom }: OwnPart, rows: Int32Array): Float64Array {
		const { spec, plan } = this.#options;
		const pass = forward(this.#bottom, bottom, this.#features(rows), rows.length);
		const outputs = pass.activations.at(-1)!;
		clipRows(outputs, plan.cut, spec.privacy.activationNorm);
		return outputs.map((value) => value / spec.privacy.activationNorm);
	}

	/**
	 * Computes the label holder's errors for a batch, in units of their norm, and steps its part exactly once.
	 */
	#answered(part: OwnPart, state: VerticalState, step: Extract<RoundPurpose, { kind: "backward" }>): OwnPart {
		if (part.answered?.step === step.step) return part;
		const { spec, plan } = this.#options;
		const [sums] = state.activations;
		if (sums === undefined) {
			throw new AlthingError(
				"vertical.bad_state",
				"The job state has no activation sums to compute errors from.",
			);
		}
		const rows = this.#rowsOf(state, { ...step, kind: "forward", part: "train" });
		const top = this.#topOf(part);
		const norms = { error: spec.privacy.errorNorm, gradient: this.#gradientNorm };
		const { errors, topSum } = errorsAtCut(top, sums, this.#labels(rows), plan.cut, norms);
		const answered = {
			step: step.step,
			errors: errors.map((value) => value / spec.privacy.errorNorm),
		};
		if (top.widths === undefined) return { ...part, answered };
		this.#topNoise?.add(topSum, `top/${step.epoch}`);
		const { batch, learningRate, topLearningRate = learningRate } = spec.training;
		return { ...part, answered, top: stepped(top.parameters, topSum, batch, topLearningRate) };
	}

	#score(part: OwnPart, state: VerticalState, epoch: number): Float64Array {
		const { plan } = this.#options;
		let loss = 0;
		let right = 0;
		let count = 0;
		state.activations.forEach((sums, chunk) => {
			const rows = this.#rowsOf(state, { kind: "forward", part: "heldOut", epoch, chunk });
			const { lossSum, correct } = scoreOf(this.#topOf(part), sums, this.#labels(rows), plan.cut, LOSS_BOUND);
			loss += lossSum / LOSS_BOUND;
			right += correct;
			count += rows.length;
		});
		return Float64Array.of(loss, right, count).map((value) => value * plan.scoreUnit);
	}

	#topOf({ top = new Float64Array(0) }: OwnPart): TopPart {
		return { widths: this.#top, parameters: top };
	}

	get #gradientNorm(): number {
		const { privacy } = this.#options.spec;
		return privacy.mechanism === "none" ? Number.POSITIVE_INFINITY : privacy.gradientNorm;
	}

	#rowsOf(state: VerticalState, step: Extract<RoundPurpose, { kind: "forward" }>): Int32Array {
		const { plan, dataset } = this.#options;
		return recordsOf(plan.schedule, state.seed, step, dataset.rows);
	}

	#features(rows: Int32Array): Float64Array {
		const { features, columns } = this.#options.dataset;
		const width = columns.length;
		const gathered = new Float64Array(rows.length * width);
		rows.forEach((row, i) => {
			gathered.set(features.subarray(row * width, (row + 1) * width), i * width);
		});
		return gathered;
	}

	#labels(rows: Int32Array): Float32Array {
		const { labels } = this.#options.dataset;
		return Float32Array.from(rows, (row) => labels[row]!);
	}

	/** Digests are compared exactly, without noise. */
	#alignment(): Uint32Array {
		const vector = new Uint32Array(this.#options.plan.length);
		vector.set(alignmentVector(this.#options.digest));
		return vector;
	}

	/**
	 * Encodes values and score in units of their norms, padded with zeros, and adds this participant's noise
	 * share.
	 */
	#encoded(
		{ kind, epoch }: Exclude<RoundPurpose, { kind: "align" }>,
		values: Float64Array = NOTHING,
		score: Float64Array = NOTHING,
	): Uint32Array {
		const { plan } = this.#options;
		const all = new Float64Array(plan.length);
		all.set(values);
		all.set(score, plan.score);
		const vector = new Uint32Array(plan.length);
		// The score is bounded by the records it counts, not by a record's norm.
		const wide = { ...plan.encoding, coordinateBound: MAX_INTEGER };
		const noise = new Noise();
		const { sensitivity } = plan.encoding;
		const sized = {
			reads: PARTITIONS,
			pool: `${kind}/${epoch}`,
			isShare: true,
			sensitivity,
			sigma: plan.sigmaLocal,
		};
		const share = (name: string) =>
			this.#options.spec.privacy.mechanism === "none" ? "none" : { name, ...sized };
		noise.encode(all.subarray(0, plan.score), plan.encoding, share("cut"), vector.subarray(0, plan.score));
		noise.encode(all.subarray(plan.score), wide, share("score"), vector.subarray(plan.score));
		return vector;
	}
}
