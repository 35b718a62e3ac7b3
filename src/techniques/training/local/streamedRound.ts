/**
 * Training on datasets that do not fit in memory. A round receives the batches or sums that a pass over the
 * data collected, instead of the records.
 */

import { AlthingError } from "#crypto/error.ts";
import { CHOSEN_PERSON_BYTES } from "#src/data/batches/personBatches.ts";
import type { StepSampling } from "#src/data/batches/streamedPass.ts";
import { maxSampleSize } from "#src/jobs/kernel/recordReach.ts";
import { exactSamplingRate } from "../automatic/automaticRound.ts";
import { isAutomatic } from "../job/automaticChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { personBounds } from "../job/privacyChoice.ts";
import { MAX_STEPS } from "../plan/updateLayout.ts";

const MiB = 2 ** 20;
/** The fraction of the batch memory that one pass fills. */
const PLANNED_SHARE = 3 / 8;
/** The fraction of the batch memory that is the shuffle window for local epochs. */
const WINDOW_SHARE = 3 / 4;

/** The work that a job's rounds need from a pass. */
export type StreamedWork =
	| {
			readonly kind: "batches";
			readonly sampling: StepSampling;
			readonly stepsPerRound: number;
			/** Present if steps select persons. */
			readonly rowsPerPerson?: number | undefined;
	  }
	| { readonly kind: "gradient" }
	/** Local epochs, with one pass over the records for each. */
	| { readonly kind: "epochs" };

/**
 * Returns how a job's rounds are fed from a stream, or a string that says why they cannot be.
 * @param localSteps DP-SGD steps per round from the plan; 1 if there are none
 * @param trainingRows the local training records, which set the automatic optimizer's sampling rate without noise
 */
export function streamedWork(
	{ training, privacy, personalization }: Pick<ResolvedJobSpec, "training" | "privacy" | "personalization">,
	localSteps = 1,
	trainingRows = 0,
): StreamedWork | string {
	if (personalization !== undefined)
		return "its personal models train repeatedly on all records, which must be in memory. Remove personalization";
	const { rowsPerPerson } = personBounds(privacy) ?? {};
	const batches = { kind: "batches", ...(rowsPerPerson !== undefined && { rowsPerPerson }) } as const;
	if (privacy.mechanism === "site_gaussian")
		return {
			...batches,
			sampling: { kind: "poisson", rate: privacy.samplingRate },
			stepsPerRound: localSteps,
		};
	if (training.algorithm !== "fedsgd") return { kind: "epochs" };
	if (privacy.mechanism === "none" && isAutomatic({ training }))
		return {
			...batches,
			sampling: { kind: "poisson", rate: exactSamplingRate(trainingRows) },
			stepsPerRound: 1,
		};
	if (privacy.mechanism === "none" || privacy.unit === "client") return { kind: "gradient" };
	if (privacy.correlation === "none")
		return {
			...batches,
			sampling: { kind: "poisson", rate: privacy.samplingRate ?? 1 },
			stepsPerRound: 1,
		};
	return {
		...batches,
		sampling: { kind: "cycle", separation: privacy.minimumSeparation ?? 1 },
		stepsPerRound: 1,
	};
}

/**
 * Returns the number of rounds that one pass collects batches for; 0 if every round takes its own pass. The
 * batches fill three eighths of the memory, which leaves the same for the next pass and a quarter for the
 * test set. A sample exceeds the margin with probability below 1e-13. It then uses a little more memory,
 * because dropping a batch by its size would bias the sampling.
 * @param facts `trainingRows` counts persons if the steps select persons
 * @throws AlthingError `data.streaming_memory` if one round does not fit
 */
export function roundsAPass(
	work: StreamedWork,
	{
		features,
		trainingRows,
		rounds,
		memoryMiB,
	}: {
		readonly features: number;
		readonly trainingRows: number;
		readonly rounds: number;
		readonly memoryMiB: number;
	},
): number {
	if (work.kind !== "batches") return 0;
	const { sampling, stepsPerRound, rowsPerPerson } = work;
	const rate = sampling.kind === "poisson" ? sampling.rate : 1 / sampling.separation;
	// Each record in a batch stores float32 features, a float32 label and its index in the batch.
	const recordBytes = 4 * (features + 1) + 8;
	const exampleBytes =
		rowsPerPerson === undefined ? recordBytes : rowsPerPerson * (recordBytes + 16) + CHOSEN_PERSON_BYTES;
	const bytesOf = (count: number) =>
		maxSampleSize(count * stepsPerRound * rate * trainingRows) * exampleBytes;
	const room = memoryMiB * MiB * PLANNED_SHARE;
	if (bytesOf(1) > room) {
		const neededMiB = Math.ceil(bytesOf(1) / PLANNED_SHARE / MiB);
		throw new AlthingError(
			"data.streaming_memory",
			`A round of this job samples more records than fit in data.streaming.batchMemoryMiB (${memoryMiB}). Raise it to ${neededMiB}, or use a lower samplingRate${rowsPerPerson === undefined ? "" : " or rowsPerPerson"}.`,
			{ memoryMiB, neededMiB },
		);
	}
	let [fits, tooMany] = [1, rounds + 1];
	while (tooMany - fits > 1) {
		const middle = (fits + tooMany) >> 1;
		if (bytesOf(middle) <= room) fits = middle;
		else tooMany = middle;
	}
	return fits;
}

/**
 * Returns the size of the shuffle window: the records that fit in three quarters of the memory, or all of
 * them.
 * @throws AlthingError `data.streaming_memory` if that is less than one batch; `data.cannot_stream` if
 *   FedNova's step limit would end every epoch early, on the same records
 */
export function shuffleRows(
	{
		localBatch,
		localEpochs,
		algorithm,
	}: Pick<ResolvedJobSpec["training"], "localBatch" | "localEpochs" | "algorithm">,
	{
		features,
		trainingRows,
		memoryMiB,
	}: { readonly features: number; readonly trainingRows: number; readonly memoryMiB: number },
): number {
	if (algorithm === "fednova" && localEpochs * Math.ceil(trainingRows / localBatch) > MAX_STEPS)
		throw new AlthingError(
			"data.cannot_stream",
			`fednova allows at most ${MAX_STEPS} steps per round, and this job's epochs may need more here. Use fedavg or a larger localBatch.`,
		);
	const rows = Math.floor((memoryMiB * MiB * WINDOW_SHARE) / (4 * (features + 1)));
	const all = Math.max(1, trainingRows);
	if (rows >= Math.min(all, localBatch)) return Math.min(all, rows);
	throw new AlthingError(
		"data.streaming_memory",
		`One batch of this job does not fit in data.streaming.batchMemoryMiB (${memoryMiB}). Raise it, or use a smaller localBatch.`,
		{ memoryMiB },
	);
}
