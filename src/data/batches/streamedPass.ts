/**
 * A single pass over a record source that serves several consumers: the batches of upcoming steps, all
 * records of the training or test set, and counts.
 * A record's sampling coins are drawn before it is read, so records that no step selects are not decoded,
 * scaled or hashed, unless the split counts occurrences. Coins of test records are drawn and discarded, which
 * leaves the distribution of the others unchanged.
 */

import { AlthingError } from "#crypto/error.ts";
import type { RandomWords } from "../../privacy/samplers/randomWords.ts";
import { passEnded } from "../cancellation.ts";
import { type ColumnChunk, RecordShaper, type RecordSource } from "../columns.ts";
import { personAt } from "../persons/personHash.ts";
import type { DatasetSchema } from "../schema.ts";
import { participationPlace } from "../split/participation.ts";
import { changed, type SplitKind, type Splitter, splitterOf } from "../split/split.ts";
import { type FileCoins, wordsOfFile } from "./fileCoins.ts";
import { GeometricSkips } from "./geometricSkips.ts";
import { PlannedBatches, type Rows } from "./plannedBatches.ts";
import { shuffled } from "./shuffleWindow.ts";

/** How a step selects its records. */
export type StepSampling =
	/** Includes each record independently with probability `rate`. */
	| { readonly kind: "poisson"; readonly rate: number }
	/** Those assigned to this step of a cycle of `separation` steps. */
	| { readonly kind: "cycle"; readonly separation: number };

export interface PlannedSteps {
	readonly sampling: StepSampling;
	readonly first: number;
	readonly steps: number;
}

export type Part = "train" | "heldOut";

/** A consumer of all training or all test records, in blocks of at most `rows`. */
export interface EveryRecord {
	readonly part: Part;
	readonly rows: number;
	readonly take: (block: Rows) => void | Promise<void>;
}

export interface PassRequest {
	readonly source: RecordSource;
	readonly description: DatasetSchema;
	/** The dataset's secret 32-byte split key. */
	readonly splitKey: Uint8Array;
	readonly heldOutFraction: number;
	/** The kind of split. Defaults to `scaled`. */
	readonly split?: SplitKind | undefined;
	/** Round codes to float32 before scaling them. Trees need it: they predict by float32 thresholds on the codes. */
	readonly float32Codes?: boolean | undefined;
	/** The expected number of records. Any other count is an error. */
	readonly knownRows?: number;
	/** Collect the batches of the steps first .. first + steps - 1; `knownRows` or `coins` is needed for it. */
	readonly plan?: PlannedSteps;
	/** Takes the training records that a Poisson plan of one step selects, which are then not kept as a batch. */
	readonly sample?: EveryRecord;
	/** The coins of a folder's files, in place of `words`. */
	readonly coins?: FileCoins;
	/** The parts from which every record is required. */
	readonly every?: readonly EveryRecord[];
	/** Randomness for shuffling the source's parts, if it has any. Not allowed with `plan`. */
	readonly partsBy?: RandomWords;
	/** Read every record, to count the training and test sets. */
	readonly count?: boolean;
	/** Receives the {@link Splitter.lot} of each training record that is inspected. */
	readonly onLot?: (lot: number) => void;
	/** Receives the words of {@link ColumnChunk.persons} for each record that is inspected. */
	readonly onPerson?: (person: Uint32Array, part: Part) => void;
	/** Ends the pass early. */
	readonly signal?: AbortSignal;
	/** Receives the number of records read so far. */
	readonly onProgress?: (rows: number) => void;
	/** The source of randomness. Defaults to the system CSPRNG. */
	readonly words?: RandomWords;
}

export interface PassResult {
	/** The number of records in the training and test sets together. */
	readonly rows: number;
	/** Counts among the records read, which are all records only with `every` or `count`. */
	readonly trainingRows: number;
	readonly heldOutRows: number;
	readonly batches: PlannedBatches | undefined;
}

/**
 * Runs one pass.
 * @throws AlthingError `data.*` for an unusable record, `data.changed` if the record count differs from
 *   `knownRows`, `data.pass_ended` if aborted
 */
export async function passOver(request: PassRequest): Promise<PassResult> {
	const {
		source,
		description,
		splitKey: key,
		heldOutFraction,
		split: kind = "scaled",
		plan,
		every = [],
	} = request;
	const shaper = new RecordShaper(source, description, { float32Codes: request.float32Codes === true });
	const { width } = shaper;
	const splitter = splitterOf({ kind, key, heldOutFraction }, source, description);
	const choice = plan === undefined ? undefined : choiceOf(request, plan, width, splitter);
	const all =
		every.length > 0 || request.count === true || splitter.needsEveryRow || (choice?.everyRecord ?? false);
	const sample = request.sample && new Block(request.sample, width);
	const batches =
		plan === undefined || sample ? undefined : new PlannedBatches(plan.first, plan.steps, width);
	const blocks = every.map((wanted) => new Block(wanted, width));
	const record = new Float32Array(width);
	let heldOutRows = 0;
	let seen = 0;
	let base = 0;
	const parts = request.partsBy === undefined ? undefined : await source.parts?.();
	for await (const chunk of source.chunks(parts && shuffled(parts, request.partsBy!), { lazy: !all })) {
		if (request.signal?.aborted) throw passEnded(source.name);
		choice?.enter?.(chunk, base);
		const end = base + chunk.rows;
		const first = chunk.first ?? base;
		for (let row = all ? base : choice!.next; row < end; row = all ? row + 1 : choice!.next) {
			chunk.decode?.(row - base);
			const label = shaper.shape(chunk, row - base, first + row - base, record);
			const heldOut = splitter.isHeldOut(chunk, row - base);
			seen++;
			if (heldOut) heldOutRows++;
			else if (request.onLot && splitter.lot) request.onLot(splitter.lot());
			request.onPerson?.(personAt(chunk, row - base), heldOut ? "heldOut" : "train");
			if (choice?.next === row && !heldOut && sample?.add(record, label)) await sample.flush();
			choice?.visit(row, record, label, heldOut ? undefined : batches);
			for (const block of blocks)
				if (heldOut === (block.part === "heldOut") && block.add(record, label)) await block.flush();
		}
		base = end;
		if (base > (request.knownRows ?? base)) break;
		request.onProgress?.(base);
	}
	for (const block of blocks) await block.flush();
	await sample?.flush();
	record.fill(0);
	if (base !== (request.knownRows ?? base)) throw changed(source.name);
	return { rows: base, trainingRows: seen - heldOutRows, heldOutRows, batches };
}

/** Decides which steps select a record. */
interface Choice {
	/** Whether the choice requires inspecting every record. */
	readonly everyRecord: boolean;
	/** The next record that any step needs. */
	readonly next: number;
	/** Announces a chunk, which begins with the record `base`. */
	enter?(chunk: ColumnChunk, base: number): void;
	/** Assigns the record to its steps; `batches` is left out for a record of the other part. */
	visit(row: number, record: Float32Array, label: number, batches: PlannedBatches | undefined): void;
}

function choiceOf(
	{ knownRows, splitKey, words, coins }: PassRequest,
	plan: PlannedSteps,
	width: number,
	{ lot }: Splitter,
): Choice {
	const { sampling } = plan;
	if (sampling.kind === "poisson") {
		const records = coins ?? knownRows;
		if (records === undefined)
			throw new AlthingError("data.bad_sampling", "Poisson sampling requires a known number of records.");
		return new PoissonChoice(sampling.rate, records, plan, words);
	}
	const { separation } = sampling;
	const placeOf =
		lot === undefined ? participationPlace(splitKey, separation, width) : () => lot() % separation;
	return new CycleChoice(placeOf, separation, plan);
}

/** Orders the coins by record and then by step, and skips from one success to the next. */
class PoissonChoice implements Choice {
	readonly everyRecord = false;
	readonly #first: number;
	readonly #steps: number;
	readonly #skips: GeometricSkips;
	readonly #files: FileCoins | undefined;
	#file: number | undefined;
	/** The index after the last coin of the source, or of its current file. */
	#coins = 0;
	/** Index of the next success; at least the number of coins when there is none. */
	#coin = -1;
	next = 0;

	constructor(
		rate: number,
		records: number | FileCoins,
		{ first, steps }: PlannedSteps,
		words: RandomWords | undefined,
	) {
		this.#first = first;
		this.#steps = steps;
		this.#skips = new GeometricSkips(rate, words);
		if (typeof records === "number") this.#start(0, records);
		else this.#files = records;
	}

	enter({ file }: ColumnChunk, base: number): void {
		if (this.#files === undefined) return;
		if (file === undefined)
			throw new AlthingError(
				"data.bad_sampling",
				"Sampling with separate random numbers for each file requires a dataset that is a folder.",
			);
		if (file === this.#file) return;
		this.#file = file;
		this.#skips.drawFrom(wordsOfFile(this.#files, file));
		// A cohort has fewer rows than its file, and leaves the last coins unused.
		this.#start(base, this.#files.rows[file]!);
	}

	#start(base: number, rows: number): void {
		this.#coin = base * this.#steps - 1;
		this.#coins = (base + rows) * this.#steps;
		this.#advance();
	}

	visit(row: number, record: Float32Array, label: number, batches: PlannedBatches | undefined): void {
		let kept: number | undefined;
		while (this.next === row) {
			if (batches !== undefined) {
				kept ??= batches.add(record, label);
				batches.assign(this.#first + this.#coin - row * this.#steps, kept);
			}
			this.#advance();
		}
	}

	#advance(): void {
		this.#coin += 1 + this.#skips.next(this.#coins - this.#coin - 1);
		this.next = Math.floor(this.#coin / this.#steps);
	}
}

class CycleChoice implements Choice {
	readonly everyRecord = true;
	readonly next = 0;
	readonly #placeOf: (features: Float32Array, offset: number, label: number) => number;
	readonly #separation: number;
	readonly #first: number;
	readonly #steps: number;

	constructor(
		placeOf: (features: Float32Array, offset: number, label: number) => number,
		separation: number,
		{ first, steps }: PlannedSteps,
	) {
		this.#placeOf = placeOf;
		this.#separation = separation;
		this.#first = first;
		this.#steps = steps;
	}

	visit(_row: number, record: Float32Array, label: number, batches: PlannedBatches | undefined): void {
		if (batches === undefined) return;
		const separation = this.#separation;
		const place = this.#placeOf(record, 0, label);
		const offset = (place - (this.#first % separation) + separation) % separation;
		if (offset >= this.#steps) return;
		const kept = batches.add(record, label);
		for (let step = offset; step < this.#steps; step += separation) batches.assign(this.#first + step, kept);
	}
}

/** Buffers records into blocks for a consumer. */
class Block {
	readonly part: Part;
	readonly #every: EveryRecord;
	readonly #width: number;
	readonly #features: Float32Array;
	readonly #labels: Float32Array;
	#rows = 0;

	constructor(every: EveryRecord, width: number) {
		this.part = every.part;
		this.#every = every;
		this.#width = width;
		this.#features = new Float32Array(every.rows * width);
		this.#labels = new Float32Array(every.rows);
	}

	/** @returns whether the buffer is full */
	add(record: Float32Array, label: number): boolean {
		this.#features.set(record, this.#rows * this.#width);
		this.#labels[this.#rows++] = label;
		return this.#rows === this.#every.rows;
	}

	async flush(): Promise<void> {
		const rows = this.#rows;
		if (rows === 0) return;
		this.#rows = 0;
		const { take } = this.#every;
		await take({
			features: this.#features.subarray(0, rows * this.#width),
			labels: this.#labels.subarray(0, rows),
			rows,
		});
	}
}
