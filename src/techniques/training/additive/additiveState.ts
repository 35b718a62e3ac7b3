/** An additive model's part of the global state. All of it follows from revealed sums. */

import { z } from "zod";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import { AlthingError } from "#crypto/error.ts";
import type { RowStatistic } from "#src/jobs/kernel/statistic.ts";
import { holdsFiniteNumbers } from "#src/learning/finite.ts";
import { float64ToBytes } from "#src/learning/littleEndian.ts";
import { calibrationSchema, initialCalibration } from "../automatic/calibration.ts";
import type { UnitMeans } from "../automatic/measuring.ts";
import { finiteVector } from "../automatic/storedVectors.ts";
import { KNOTS, MAX_PAIRS, PHASES, type Schedule } from "../job/additiveChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { groupSchema } from "./cells/groups.ts";
import { hazardsSchema } from "./hazards.ts";
import type { Terms } from "./terms.ts";

const count = z.int().min(0);
const positive = z.number().positive();
const pair = z.strictObject({ first: count, second: count, scale: positive });

export const additiveStateSchema = z.strictObject({
	phase: z.enum(PHASES),
	/** The number of this phase's sums so far. In a phase that pools them, `pooled` is their mean. */
	sums: count,
	pooled: finiteVector,
	/** The standard deviation of the noise on the last round's means. */
	noise: positive,
	counts: z.strictObject({ examples: z.number(), contributors: count }),
	/** For each curve and then a numeric label: the current estimates of its quantiles. */
	quantiles: finiteVector,
	/** While they are measured: the quantiles of each round so far, and the share of all rows up to each. */
	probes: z.strictObject({ positions: finiteVector, shares: finiteVector }),
	/** A numeric label is trained as (label - center) / scale. `tiedShare` of the labels are close to the center. */
	label: z.strictObject({ center: z.number(), scale: positive, tiedShare: z.number() }),
	/** The terms' means, and the upper triangles of their covariances within each block. */
	means: finiteVector,
	covariances: finiteVector,
	/** The total variance of the terms. */
	variance: positive,
	/** The standard deviation of the noise on a variance. */
	covarianceNoise: z.number().min(0),
	/** Maps the centered terms to coordinates. It is block diagonal, and each block is upper triangular and row-major. */
	whitening: finiteVector,
	/** The value of the last coordinate, whose weights are the intercepts. */
	bias: positive,
	/** The weights of the factors that interactions are made of (pairs.ts). */
	factors: z.strictObject({ ofColumns: finiteVector, ofScore: finiteVector }),
	/** The interactions that are screened, and those of the model. */
	candidates: z.array(pair),
	pairs: z.array(pair).max(MAX_PAIRS),
	/** The median length of a row's coordinates, and the residual at which such a row's gradient is clipped. */
	length: positive,
	residual: positive,
	/** Coordinates × outputs: after the last step, its momentum, and the mean over the last `averaged` steps. */
	weights: finiteVector,
	velocity: finiteVector,
	average: finiteVector,
	averaged: count,
	calibration: calibrationSchema,
	/** The gaps that get their column's mean effect (gaps.ts). */
	rareGaps: z.array(count).optional(),
	/** With `model.cells`: the groups of cells that are being tested, and those of the model (cells/). */
	cells: z.strictObject({ tested: z.array(groupSchema), kept: z.array(groupSchema) }).optional(),
	/** For a survival label, once it is measured: the baseline (survival/). */
	survival: hazardsSchema.optional(),
});

export type AdditiveState = Readonly<z.output<typeof additiveStateSchema>>;

/** Returns what the schema decodes. The schema's own encoder takes several times as long, in every round. */
export function encodeAdditiveState(state: AdditiveState): Encodable {
	return encodeVectors(state);
}

function encodeVectors(value: unknown): Encodable {
	if (value instanceof Float64Array) return float64ToBytes(value);
	if (Array.isArray(value)) return value.map(encodeVectors);
	if (typeof value !== "object" || value === null) return value as Encodable;
	return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, encodeVectors(part)]));
}

/** What a job's specification says about its additive model. */
export interface AdditivePlan {
	readonly terms: Terms;
	readonly schedule: Schedule;
}

/** What a phase knows in a round. */
export interface PhaseRound extends AdditivePlan {
	readonly spec: Pick<ResolvedJobSpec, "training" | "privacy" | "data">;
	readonly state: AdditiveState;
	/** The rounds of this phase after this one. */
	readonly remaining: number;
}

/** One phase of training. Its public steps use only + - × / and square roots, so that all nodes get the same bits. */
export interface PhaseRules {
	/** Whether a row's vector begins with the count's unit. */
	readonly counts?: true;
	/** Returns the length of a row's vector. */
	length(terms: Terms): number;
	/** Returns the length in one round, if that may be less. */
	lengthIn?(round: PhaseRound): number;
	writer(round: PhaseRound): RowStatistic["write"];
	/** Returns what a round's means change. By default, they are pooled. */
	step?(round: PhaseRound, means: UnitMeans): Partial<AdditiveState>;
	/** Returns what the end of the phase changes. It may have had no sum. */
	end?(terms: Terms, state: AdditiveState, spec: PhaseRound["spec"]): Partial<AdditiveState>;
}

/** A row's coordinates are its whitened terms, its interactions and the bias. */
export function coordinateCount({ count }: Terms): number {
	return count + MAX_PAIRS + 1;
}

export const NO_VALUES: Float64Array = new Float64Array(0);

/**
 * A classifier of embeddings clips at this residual. In so many dimensions the noise costs more than the bias of clipping,
 * so nearly every row should use the whole norm. Chosen on the records of `npm run bench -- embeddings` and Fashion-MNIST.
 */
const EMBEDDED_RESIDUAL = 0.3;

export function initialAdditiveState(terms: Terms): AdditiveState {
	const measured = terms.label === undefined ? terms.curves : [...terms.curves, terms.label];
	const evenlySpaced = measured.flatMap(({ least, largest }) =>
		Array.from({ length: KNOTS }, (_, k) => least + ((largest - least) * (k + 1)) / (KNOTS + 1)),
	);
	const weights = new Float64Array(coordinateCount(terms) * terms.outputs);
	return {
		phase: PHASES[0],
		sums: 0,
		pooled: NO_VALUES,
		noise: 1,
		counts: { examples: 0, contributors: 0 },
		quantiles: Float64Array.from(evenlySpaced),
		probes: { positions: NO_VALUES, shares: NO_VALUES },
		label: { center: 0, scale: 1, tiedShare: 0 },
		means: NO_VALUES,
		covariances: NO_VALUES,
		variance: terms.variance,
		covarianceNoise: 0,
		whitening: NO_VALUES,
		bias: 1,
		factors: { ofColumns: NO_VALUES, ofScore: NO_VALUES },
		candidates: [],
		pairs: [],
		length: 1,
		residual: terms.task === "classes" ? 1 - (1 - EMBEDDED_RESIDUAL) * terms.embeddedShare : 1,
		weights,
		velocity: weights,
		average: weights,
		averaged: 0,
		calibration: initialCalibration(terms.outputs),
		...(terms.cells > 0 && { cells: { tested: [], kept: [] } }),
	};
}

/** @throws AlthingError `learning.not_finite` if any number of a state or of its network is NaN or infinite */
export function requireFinite(model: AdditiveState | Float32Array): void {
	if (holdsFiniteNumbers(model)) return;
	throw new AlthingError("learning.not_finite", "Training has diverged. Lower training.serverLearningRate.");
}

/** Returns the mean of the phase's sums, including one more. */
export function pooledWith({ pooled, sums }: AdditiveState, values: Float64Array): Float64Array {
	return values.map((value, i) => (sums === 0 ? value : pooled[i]! + (value - pooled[i]!) / (sums + 1)));
}

/** Returns the standard deviation of the noise on the pooled means. */
export function pooledNoise({ noise, sums }: AdditiveState): number {
	return noise / Math.sqrt(Math.max(1, sums));
}
