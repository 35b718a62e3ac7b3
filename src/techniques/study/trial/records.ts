/** Makes passes over one edition of a dataset, from memory if it is small enough. */
import { randomBytes } from "#crypto/primitives/random.ts";
import { scramble } from "#src/data/hashing/scramble.ts";
import type { StudyColumn, StudyTable } from "../contract/table.ts";
import { addPrints, Slice } from "./slice.ts";

const SLICE_ROWS = 1024;

export interface MemoryLimits {
	/** The most cells of the records that are kept. */
	readonly cells: number;
	/** The most memory for what jobs compute from those. Beyond it, the later slices are evaluated in every pass. */
	readonly readingBytes: number;
	/** The most distinct values of a slice. A trial that needs more gives up. */
	readonly values: number;
}

/** How one trial reads the records. */
export interface Reader {
	/** Yields every record once, with all registered columns. */
	blocks(): AsyncIterable<StudyTable>;
	/** The registered columns that any of its jobs needs. */
	readonly needed: ReadonlySet<string>;
	/** Is called often, and may throw. */
	requireTime(): void;
}

/** A computation that yields a function for each pass that it needs. The function is given every slice. */
export type Passes<Result> = Generator<(slice: Slice) => void, Result, void>;

interface Survey {
	rows: number;
	units: number;
	print: number;
	/** The registered columns that some row lacks. */
	readonly incomplete: Set<string>;
}

export class Records {
	readonly #columns: readonly StudyColumn[];
	readonly #limits: MemoryLimits;
	readonly #seed = new Uint32Array(randomBytes(4).slice().buffer)[0]!;
	#kept: { readonly names: ReadonlySet<string>; readonly slices: readonly Slice[] } | undefined;
	#survey: Survey | undefined;
	#isFull = false;

	constructor(columns: readonly StudyColumn[], limits: MemoryLimits) {
		this.#columns = columns;
		this.#limits = limits;
	}

	/** What the first pass found. */
	get survey(): Readonly<Survey> | undefined {
		return this.#survey;
	}

	/** Whether some readings were dropped for lack of memory. */
	get isFull(): boolean {
		return this.#isFull;
	}

	/** Runs computations side by side, so that they share their passes. */
	async run<Results extends unknown[]>(
		reader: Reader,
		...all: { [At in keyof Results]: Passes<Results[At]> }
	): Promise<Results> {
		let steps = all.map((passes) => passes.next());
		while (steps.some(({ done }) => !done)) {
			await this.#pass(reader, (slice) => {
				for (const step of steps) if (!step.done) step.value(slice);
			});
			steps = steps.map((step, at) => (step.done ? step : all[at]!.next()));
		}
		return steps.map(({ value }) => value) as Results;
	}

	/** Reads the source again, and returns whether it has the records of the first pass. */
	async isUnchanged(reader: Reader): Promise<boolean> {
		return (
			this.#survey !== undefined &&
			(await this.#read(reader, new Set(), () => {})).print === this.#survey.print
		);
	}

	async #pass(reader: Reader, visit: (slice: Slice) => void): Promise<void> {
		let sizeBytes = 0;
		const visitKept = (slice: Slice) => {
			reader.requireTime();
			visit(slice);
			sizeBytes += slice.readingBytes;
			this.#isFull = sizeBytes > this.#limits.readingBytes;
			if (this.#isFull) slice.forgetReadings();
		};
		if (this.#kept?.names.isSupersetOf(reader.needed)) {
			for (const slice of this.#kept.slices) visitKept(slice);
			return;
		}

		// With all columns in memory, a study of a further one reads nothing.
		const fits = (rows: number, columns: number) => rows * (columns + 1) <= this.#limits.cells;
		const all = new Set(this.#columns.map(({ name }) => name));
		const names = fits(this.#survey?.rows ?? 0, all.size) ? all : reader.needed;
		const slices: Slice[] = [];
		let cells = 0;
		this.#kept = undefined;
		const survey = await this.#read(reader, names, (slice) => {
			cells += slice.rows * (names.size + 1);
			for (const [name, rows] of slice.gaps) if (!names.has(name)) cells += rows.length / 2;
			if (cells <= this.#limits.cells) {
				slices.push(slice);
				return visitKept(slice);
			}
			slices.length = 0;
			this.#isFull = false;
			visit(slice);
		});

		this.#survey ??= survey;
		if (cells <= this.#limits.cells) this.#kept = { names, slices };
	}

	async #read(reader: Reader, names: ReadonlySet<string>, visit: (slice: Slice) => void): Promise<Survey> {
		const survey = { rows: 0, units: 0, print: 0, incomplete: new Set<string>() };
		for await (const block of reader.blocks())
			for (const starts of sliceStarts(block.unitStarts)) {
				reader.requireTime();
				const slice = this.#sliceOf(block, starts, names);
				survey.rows += slice.rows;
				survey.units += slice.unitTags.length;
				survey.print = slice.unitTags.reduce(addPrints, survey.print);
				for (const name of slice.gaps.keys()) survey.incomplete.add(name);
				visit(slice);
			}
		return survey;
	}

	/** Hashes and gaps cover all columns, so that they stay valid for later studies. */
	#sliceOf(block: StudyTable, starts: Uint32Array, names: ReadonlySet<string>): Slice {
		const start = starts[0]!;
		const rows = starts.at(-1)! - start;
		const hashes = new Uint32Array(rows).fill(this.#seed);
		const codes = new Map<string, Float64Array>();
		const gaps = new Map<string, Uint32Array>();

		for (const { name } of this.#columns) {
			const own = block.codes(name).subarray(start, start + rows);
			const words = new Int32Array(own.buffer, own.byteOffset, 2 * rows);
			const missing: number[] = [];
			for (let row = 0; row < rows; row++) {
				// NaN has many encodings.
				const isNumber = !Number.isNaN(own[row]);
				if (!isNumber) missing.push(row);
				const half = scramble(hashes[row]! ^ (isNumber ? words[2 * row]! : -1));
				hashes[row] = scramble(half ^ (isNumber ? words[2 * row + 1]! : -1));
			}
			if (names.has(name)) codes.set(name, own);
			if (missing.length > 0) gaps.set(name, Uint32Array.from(missing));
		}
		return new Slice(
			{ rows, unitStarts: starts.map((row) => row - start), codes },
			hashes,
			gaps,
			this.#limits.values,
		);
	}
}

/** A slice ends with the unit that fills it. */
function* sliceStarts(starts: Uint32Array): Iterable<Uint32Array> {
	for (let first = 0, end = 1; end < starts.length; end++) {
		if (starts[end]! - starts[first]! < SLICE_ROWS && end + 1 < starts.length) continue;
		yield starts.subarray(first, end + 1);
		first = end;
	}
}
