/**
 * Forecasts a job's utility by simulating it on stand-in records. No private record is read: the inputs are
 * the job, public sizes, public records and released results.
 */
import { AlthingError } from "#crypto/error.ts";
import type { Dataset } from "../../data/dataset.ts";
import { overSeeds, student95 } from "../../learning/measures/seeds.ts";
import { type Estimated, reachAbove, reachBelow, withinUnit } from "../../learning/measures/shares.ts";
import { HELD_OUT_FRACTION } from "../../techniques/training/local/localData.ts";
import { measure } from "../measures.ts";
import { maxTrainingRecords } from "../simulation/partition.ts";
import { runTrial } from "../trial.ts";
import { clusters } from "./clusters.ts";
import { heldOutBeside, releasedResult, type SizedJob } from "./releasedResult.ts";

/**
 * A forecast of accuracy, or of a regression's mean absolute error, with a prediction interval for one run.
 */
export interface Forecast extends Estimated {
	readonly trials: number;
	/** The number of training records per trial. It is smaller than the job's if the stand-in is too small. */
	readonly simulatedRecords: number;
}

/** Returns whether there is time for more than the minimum number of trials. */
type HasTime = () => boolean;

const FEWEST_TRIALS = 3;
const MAX_TRIALS = 8;
const MAX_SYNTHETIC_RECORDS = 60_000;
/** Extra test records, so that small jobs are not evaluated on only a few. */
const SYNTHETIC_TEST_RECORDS = 2000;
const FITTING_STEPS = 6;
/** An epsilon at which noise has almost no effect. */
export const CEILING_EPSILON = 20;

/**
 * Forecasts on public records that resemble the real ones. The band is Student's prediction interval for one
 * more trial, widened because the stand-in and the real records are different samples.
 * @throws AlthingError as {@link runTrial}
 */
export async function forecastOnPublic(job: SizedJob, records: Dataset, hasTime: HasTime): Promise<Forecast> {
	const { mean, reach, trials } = await overTrials((seed) => scoreOf(job, records, seed), hasTime);
	const widened = reach * Math.sqrt(1 + 2 * HELD_OUT_FRACTION);
	const high = classesOf(job) === 0 ? mean + widened : Math.min(1, mean + widened);
	return {
		value: mean,
		interval: [Math.max(0, mean - widened), high],
		trials,
		simulatedRecords: simulatedRecords(job, records.rows),
	};
}

/**
 * Forecasts from an earlier job on the same dataset. Its accuracy is shifted by the difference between the
 * two jobs on synthetic records of matching difficulty. The band combines that accuracy's interval, the
 * spread of the trials, and half of the shift, which is a rule of thumb for the synthetic records' error
 * (bench/privacy/forecast.ts).
 */
export async function forecastFromEarlier(
	job: SizedJob,
	earlier: SizedJob,
	accuracy: Estimated,
	hasTime: HasTime,
): Promise<Forecast> {
	const records = await asHard(earlier, accuracy, Math.max(job.trainingRecords, earlier.trainingRecords));
	const moves = await overTrials(
		async (seed) => (await scoreOf(job, records, seed)) - (await scoreOf(earlier, records, seed)),
		hasTime,
	);
	const value = accuracy.value + moves.mean;
	const reach = (side: typeof reachBelow) => Math.hypot(side(accuracy), moves.reach, moves.mean / 2);
	return {
		...withinUnit(value, value - reach(reachBelow), value + reach(reachAbove)),
		trials: moves.trials,
		simulatedRecords: simulatedRecords(job, records.rows),
	};
}

/** @param ceiling the job's known or assumed accuracy without noise */
export function forecastFromCeiling(job: SizedJob, ceiling: number, hasTime: HasTime): Promise<Forecast> {
	const accuracy = releasedResult(ceiling, {
		heldOutRecords: heldOutBeside(job.trainingRecords),
		relativeNoise: 0,
	});
	return forecastFromEarlier(job, atEpsilon(job, CEILING_EPSILON), accuracy, hasTime);
}

/** Returns the job at another epsilon. A job without privacy is unchanged. */
export function atEpsilon(job: SizedJob, epsilon: number): SizedJob {
	const { spec } = job;
	if (spec.privacy.mechanism === "none") return job;
	return { ...job, spec: { ...spec, privacy: { ...spec.privacy, epsilon } } as SizedJob["spec"] };
}

/**
 * Finds, by bisection, synthetic records on which a job reaches about this accuracy.
 * @throws AlthingError `analysis.no_synthetic_records` if it never does, since a model that learns nothing
 *   would show no loss from noise
 */
async function asHard(job: SizedJob, accuracy: Estimated, trainingRecords: number): Promise<Dataset> {
	const rows = Math.ceil(trainingRecords + heldOutBeside(trainingRecords)) + SYNTHETIC_TEST_RECORDS;
	const separated = clusters(job.spec.data.description, Math.min(MAX_SYNTHETIC_RECORDS, rows));
	let separation = 1 / 2;
	let best = 0;
	for (let step = 1; step <= FITTING_STEPS; step++) {
		const score = await scoreOf(job, separated(separation), step);
		best = Math.max(best, score);
		separation += (score < accuracy.value ? 1 : -1) / 2 ** (step + 1);
	}
	if (best >= accuracy.interval[0]) return separated(separation);
	throw new AlthingError(
		"analysis.no_synthetic_records",
		"The job does not reach this accuracy on any synthetic records. Forecast on public records instead.",
	);
}

/** @returns the mean, and the half-width of a 95 % prediction interval */
async function overTrials(trial: (seed: number) => Promise<number>, hasTime: HasTime) {
	const results: number[] = [];
	while (results.length < FEWEST_TRIALS || (results.length < MAX_TRIALS && hasTime()))
		results.push(await trial(results.length + 1));
	const { mean, standardDeviation, seeds } = overSeeds(results);
	return { mean, reach: student95(seeds - 1) * standardDeviation * Math.sqrt(1 + 1 / seeds), trials: seeds };
}

/** One trial's accuracy, or mean absolute error. */
export async function scoreOf(job: SizedJob, records: Dataset, seed: number): Promise<number> {
	const { predictions: outputs, labels } = await runTrial(
		{ ...job, trainingRecords: simulatedRecords(job, records.rows), seed },
		records,
	);
	const classes = classesOf(job);
	const { accuracy, meanAbsoluteError } = measure({ classes, outputs, labels });
	return accuracy ?? meanAbsoluteError!;
}

function simulatedRecords({ trainingRecords }: SizedJob, rows: number): number {
	return Math.min(trainingRecords, maxTrainingRecords(rows));
}

function classesOf({ spec }: SizedJob): number {
	const { label } = spec.data.description;
	return label.kind === "class" ? label.classes.length : 0;
}
