/** Puts Dirac canaries into a round's sum: before the kernel clips a unit's vector, or as a clipped gradient. */

import { AlthingError } from "#crypto/error.ts";
import type { Dataset } from "../../data/dataset.ts";
import { contributionBound } from "../../learning/clipping.ts";
import type { Batch, Trainer } from "../../learning/trainer.ts";
import { personBounds } from "../../techniques/training/job/privacyChoice.ts";
import { blankUnits } from "./canaries.ts";
import { revealSum, type Trial, type TrialRound } from "./trialRounds.ts";

/** A canary's norm before the kernel clips it to 1. It stands out if clipping fails, and does not overflow the sum. */
const UNCLIPPED_NORM = 30;
/** Keeps the feature that names a coordinate exact, and so near 0 that it is valid in any column. */
const FEATURE_STEP = 2 ** -60;
/** The most rows of a canary that is a person. */
const MAX_PERSON_ROWS = 4;
/** A sample of the canaries stays empty this often with probability e^-40. */
const EXPECTED_SIGHTINGS = 40;

/**
 * Returns the value at each canary's coordinate of a round's sum, in units of the clipping norm. If a unit's vector has
 * fewer coordinates than there are canaries, the round is repeated until each canary has been in exactly one sum.
 * @param holders the participants that hold each canary
 * @throws AlthingError `audit.unsupported` if no canary reaches the sum
 */
export async function observeDiracCanaries(
	trial: Trial,
	now: TrialRound,
	included: readonly boolean[],
	{ holders, samplingRate }: { readonly holders: number; readonly samplingRate: number },
): Promise<Float64Array> {
	const length = await measureLength(trial, now, included.length, samplingRate);
	const signals = new Float64Array(included.length);
	for (let first = 0; first < included.length; first += length) {
		const group = included.slice(first, first + length);
		const coordinates = group.map((_, i) => Math.floor((i * length) / group.length));
		const { train, trainer, plant } = plantAt(
			trial,
			coordinates.filter((_, i) => group[i]),
		);
		const sum = await revealSum({ ...trial, trainer, plant }, now, Array(holders).fill(train));
		signals.set(
			coordinates.map((coordinate) => sum[coordinate]!),
			first,
		);
	}
	return signals;
}

/**
 * Returns the length of a unit's vector in a round, from a run without noise or records. It is also a positive control,
 * because an audit whose canaries get lost would pass any mechanism.
 */
async function measureLength(
	{ sum: _, ...trial }: Trial,
	now: TrialRound,
	maxUnits: number,
	samplingRate: number,
) {
	const units = Math.min(maxUnits, Math.ceil(1 / samplingRate));
	const { train, trainer, plant, seen } = plantAt(trial, Array(units).fill(0));
	const plan = { ...trial.plan, noise: trial.plan.noise.map((level) => ({ ...level, parameterSigma: 0 })) };
	const alone = { ...now, shares: 1, fastSet: undefined };

	for (let expected = 0; expected < EXPECTED_SIGHTINGS; expected += units * samplingRate) {
		const sum = await revealSum({ ...trial, plan, trainer, plant }, alone, [train]);
		if (seen.length > 0 && sum[0]! > 1 / 2) return seen.length;
	}
	throw new AlthingError(
		"audit.unsupported",
		`No canary reached the sum of round ${now.round + 1}, so this job cannot be audited. Report this, with the job's settings.`,
	);
}

/**
 * Returns a training set with one canary for each coordinate, and the two ways in which they enter a sum. A row names its
 * coordinate twice: the kernel shows its features, and a trainer may get them standardized, but sees its lot.
 */
function plantAt({ spec, data, trainer: real }: Trial, coordinates: readonly number[]) {
	const rowsEach = Math.min(MAX_PERSON_ROWS, personBounds(spec.privacy)?.rowsPerPerson ?? 1);
	const seen = { length: 0 };
	const lots = Uint32Array.from(coordinates.flatMap((coordinate) => Array(rowsEach).fill(coordinate)));
	const train = { ...blankUnits(data.train, coordinates.length, rowsEach), lots };
	for (const [row, lot] of lots.entries()) train.features[row * train.columns.length] = lot * FEATURE_STEP;

	const plant: Trial["plant"] = ({ features }, vector) => {
		seen.length = vector.length;
		vector.fill(0)[features[0]! / FEATURE_STEP] = UNCLIPPED_NORM;
	};

	const trainer: Trainer = {
		parameterCount: real.parameterCount,
		backend: real.backend,
		async clippedGradientSum(_, { rows, personStarts, lots }: Batch & Pick<Dataset, "lots">, clipping) {
			seen.length = real.parameterCount;
			const sum = new Float64Array(real.parameterCount);
			const examples = personStarts === undefined ? rows : personStarts.length - 1;
			for (let i = 0; i < examples; i++) sum[lots![personStarts?.[i] ?? i]!]! += contributionBound(clipping);
			return { sum, examples, lossSum: 0, withinNorm: 0 };
		},
		evaluate: async () => ({ lossSum: 0, correct: 0, examples: 0 }),
		gradientSum: (parameters, batch) => real.gradientSum(parameters, batch),
		predict: (parameters, features) => real.predict(parameters, features),
		dispose: async () => {},
	};
	return { train, trainer, plant, seen };
}
