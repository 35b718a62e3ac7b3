/** Selects the units of a training round. Their unit, partition and rate follow from the signed job alone. */
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import { batchOfExamples, sampleExamples } from "../../data/batches/exampleBatches.ts";
import type { StepSampling } from "../../data/batches/streamedPass.ts";
import type { Dataset } from "../../data/dataset.ts";
import { noPerson, personCount } from "../../data/persons/drawRows.ts";
import type { SplitDataset } from "../../data/split/partition.ts";
import type { Batch } from "../../learning/batch.ts";
import { PARTITIONS } from "../../privacy/budget/records.ts";
import { makeSample, misuse, type Origin } from "../../privacy/kernel/custody.ts";
import type { Sample } from "../../privacy/kernel/opaque.ts";
import { discard } from "../../privacy/values.ts";
import { DEFAULT_SAMPLED_ROWS } from "../keys/personLimits.ts";
import type { UnitChoice } from "../keys/privacyUnit.ts";
import type { StreamedRound } from "../passes.ts";
import { chooseFiller, makeBlankFiller } from "./filler.ts";
import { maxSampleSize } from "./recordReach.ts";
import { sampleSlack } from "./sampleSlack.ts";

/** The keys of a signed job that say what is sampled. */
interface SamplingKeys {
	readonly privacy: UnitChoice & { readonly mechanism: string; readonly samplingRate?: number | undefined };
	readonly model: { readonly kind: string };
	readonly training: { readonly records?: string | undefined };
}

/** What a sample holds. */
export interface SampledUnits {
	readonly batch: Batch;
	/** The same rows, as their indices among all training records. Reading them there saves copying them into `batch`. */
	readonly inPlace?: { readonly records: Batch; readonly indices: Int32Array } | undefined;
	/** The public size that limits the batch, by `maxSampleSize`. */
	readonly expectedBatch: number;
	/** Present if the unit is the person. */
	readonly rowsPerPerson?: number | undefined;
	/** Whether the rows only name the records of an attached trainer. */
	readonly isAttached: boolean;
	/** Units whose sum is computed too, and discarded (./filler.ts). */
	readonly filler?: SampledUnits | undefined;
}

export interface SampleSource {
	/** From {@link inUnitOf}. */
	readonly train: Dataset;
	/** Replaces `train` if the records do not fit in memory. */
	readonly streamed: StreamedRound | undefined;
	readonly expectedBatch: number;
	/** With correlated noise, the examples whose turn it is. They replace the Poisson sample. */
	readonly turn?: { readonly separation: number; readonly examples: Int32Array } | undefined;
	/** Whether the work on a sample must hide its size, because other members see how long it takes. */
	readonly isFilled?: boolean | undefined;
}

/** Draws one fresh sample for each step of one contribution. */
export class Sampler {
	readonly #source: SampleSource;
	readonly #origin: Origin;
	readonly #isAttached: boolean;
	/** Present if the unit is the person. */
	readonly #rowsPerPerson: number | undefined;
	#steps = 0;
	readonly #copies: Batch[] = [];

	/** @throws AlthingError `job.batch_too_small`; `privacy.misuse` if a pass has not sampled as the job says */
	constructor({ privacy, model, training }: SamplingKeys, source: SampleSource) {
		const { train, streamed, expectedBatch, turn } = source;
		const rate = turn === undefined ? (privacy.samplingRate ?? 1) : 1 / turn.separation;
		requireRoom((streamed?.trainingRows ?? personCount(train)) * rate <= expectedBatch);

		const rowsPerPerson =
			privacy.unit === "person" ? (privacy.rowsPerPerson ?? DEFAULT_SAMPLED_ROWS) : undefined;
		const sampling: StepSampling = turn
			? { kind: "cycle", separation: turn.separation }
			: { kind: "poisson", rate };
		const stamp = streamed?.stamp;
		if (streamed && !(isDeepStrictEqual(stamp?.sampling, sampling) && stamp?.rowsPerPerson === rowsPerPerson))
			throw misuse("the streamed batches were not sampled as the job says");

		this.#source = source;
		this.#rowsPerPerson = rowsPerPerson;
		this.#isAttached = model.kind === "trainer";
		this.#origin = {
			reads: training.records === "all" ? PARTITIONS : ["train"],
			samplingRate: turn === undefined ? rate : 1,
			sampleId: stamp?.sampleId ?? randomUUID(),
			tail: sampleSlack(expectedBatch, rate),
		};
	}

	/** Draws the next sample, and frees the last. @throws AlthingError as the constructor */
	draw(): Sample<SampledUnits> {
		const { train, streamed, expectedBatch, turn, isFilled } = this.#source;
		for (const { features } of this.#copies.splice(0)) discard(features);

		const rate = this.#origin.samplingRate;
		const examples = streamed ? undefined : (turn?.examples ?? sampleExamples(train, rate));
		const batch = streamed?.batches[this.#steps++];
		const size = examples?.length ?? (batch && personCount(batch));
		if (size === undefined) throw misuse("the round has more steps than streamed batches");
		// A keyed hash spreads the turns of correlated noise as evenly as random sampling, but see `unfitForCycles`.
		requireRoom(size <= maxSampleSize(expectedBatch));

		const sampled = examples ?? batch!;
		const filler = isFilled && rate < 1 ? this.#describe(this.#chooseFiller(sampled)) : undefined;
		return makeSample(this.#describe(sampled, filler), { ...this.#origin });
	}

	#chooseFiller(sampled: Int32Array | Batch): Int32Array | Batch {
		const { train, streamed } = this.#source;
		const [rate, rowsPerUnit] = [this.#origin.samplingRate, this.#rowsPerPerson ?? 1];
		if (sampled instanceof Int32Array) return chooseFiller(train, sampled, rate, rowsPerUnit);
		return makeBlankFiller(streamed!, sampled, rate, rowsPerUnit);
	}

	/** @param chosen a batch, or indices of examples, which are copied only when the batch is read */
	#describe(chosen: Int32Array | Batch, filler?: SampledUnits): SampledUnits {
		const { train, expectedBatch } = this.#source;
		const rowsPerPerson = this.#rowsPerPerson;
		const copy = () => {
			const batch =
				chosen instanceof Int32Array ? batchOfExamples(train, chosen, rowsPerPerson ?? 1) : chosen;
			this.#copies.push(batch);
			return batch;
		};
		let batch: Batch | undefined;
		const isInPlace = chosen instanceof Int32Array && train.personStarts === undefined;
		return {
			get batch() {
				batch ??= copy();
				return batch;
			},
			inPlace: isInPlace ? { records: train, indices: chosen } : undefined,
			expectedBatch,
			rowsPerPerson,
			isAttached: this.#isAttached,
			filler,
		};
	}
}

/**
 * Returns the data grouped by person exactly if that is the job's unit of privacy. An attached trainer groups its rows
 * itself, and the node sees one record for each person.
 * @throws AlthingError `data.no_person`
 */
export function inUnitOf(
	{ privacy, model }: Omit<SamplingKeys, "training">,
	data: SplitDataset,
): SplitDataset {
	const { train, heldOut } = data;
	if (privacy.unit !== "person") return { train: ungrouped(train), heldOut: ungrouped(heldOut) };
	const lacksPersons = [train, heldOut].some(
		({ rows, personStarts }) => rows > 0 && personStarts === undefined,
	);
	if (lacksPersons && model.kind !== "trainer") throw noPerson();
	return data;
}

function ungrouped({ personStarts: _, ...rows }: Dataset): Dataset {
	return rows;
}

/** A larger sample would break the bound on summation errors. */
function requireRoom(fits: boolean): void {
	if (fits) return;
	throw new AlthingError(
		"job.batch_too_small",
		"training.expectedBatch (or localBatch, with local steps) is smaller than the batch that this participant alone samples. Submit the job with a larger value.",
	);
}
