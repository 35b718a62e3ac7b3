/** Draws bounded samples of a dataset's training and test rows in one pass. The same file gives the same samples. */
import { AlthingError } from "#crypto/error.ts";
import { chunksUntil } from "../../data/cancellation.ts";
import type { ColumnChunk, RecordSource } from "../../data/columns.ts";
import { ChunkDeriver } from "../../data/derivation/deriveChunk.ts";
import { registeredSchemaOf } from "../../data/derivation/effectiveSchema.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import { personAt, personKey } from "../../data/persons/personHash.ts";
import { type DatasetSchema, isEffective } from "../../data/schema.ts";
import { changed, type Split, splitterOf } from "../../data/split/split.ts";
import { seededRandomForTests } from "../../data/testnetPartition.ts";
import type { CodedRows } from "./baseline/baseline.ts";

export interface ComparedRecords {
	/** Opened with the registered schema, and with the codes that the split needs. */
	readonly source: RecordSource;
	/** The model's schema, with its cohort and derived columns. */
	readonly description: DatasetSchema;
	readonly split: Split;
	/** The number of rows at registration. Any other number is an error. */
	readonly rows: number;
	/** The index of the source's column of scores. It follows the schema's columns unless it is one of them. */
	readonly scoreAt?: number | undefined;
	readonly signal: AbortSignal;
}

export interface Sample extends CodedRows {
	/** Zeros without a column of scores. */
	readonly scores: Float64Array;
	/** The number of rows that the sample was drawn from. */
	readonly of: number;
	/** The number of further rows, which have no score. */
	readonly unscored: number;
}

type Parts<Value> = { readonly train: Value; readonly test: Value };

const SAMPLE_SEED = 2024;

/** @throws AlthingError `data.*`, `evaluation.bad_column` */
export async function sampledRows(records: ComparedRecords, maxRows: Parts<number>): Promise<Parts<Sample>> {
	const { source, description, split, scoreAt, signal } = records;
	const registered = registeredSchemaOf(description);
	const { length } = columnsOf(registered.features);
	const splitter = splitterOf(split, { ...source, columns: source.columns.slice(0, length) }, registered);
	const deriver = isEffective(description) ? new ChunkDeriver(description) : undefined;
	const width = columnsOf(description.features).length;
	const [train, test] = [maxRows.train, maxRows.test].map(
		(most) => new Reservoir(Math.min(most, records.rows), width),
	) as [Reservoir, Reservoir];

	let read = 0;
	for await (const whole of chunksUntil(source, signal)) {
		const chunk = { ...whole, columns: whole.columns.slice(0, length) };
		// Every row gets its side, also outside the cohort, because identical rows are numbered.
		const parts = Array.from({ length: chunk.rows }, (_, row) =>
			splitter.isHeldOut(chunk, row) ? test : train,
		);
		const { codes, cohort } = deriver?.evaluate(chunk) ?? { codes: chunk, cohort: parts.keys() };
		if (scoreAt !== undefined) requireScores(source, scoreAt, whole, read);
		const offered = { ...chunk, ...codes };
		for (const row of cohort)
			parts[row]!.offer(offered, row, scoreAt === undefined ? 0 : whole.columns[scoreAt]![row]!);
		read += chunk.rows;
	}
	if (read !== records.rows) throw changed(source.name);
	return { train: train.sample(), test: test.sample() };
}

/** @param before the number of rows before the chunk */
function requireScores(
	source: RecordSource,
	scoreAt: number,
	{ columns, rows }: ColumnChunk,
	before: number,
): void {
	const row = columns[scoreAt]!.subarray(0, rows).findIndex(
		(score) => Math.abs(score) === Number.POSITIVE_INFINITY,
	);
	if (row < 0) return;
	const [column, record] = [source.columns[scoreAt]!, before + row + 1];
	throw new AlthingError(
		"evaluation.bad_column",
		`${source.name}, record ${record}, column "${column}": the score is not a number. Correct it, or leave the cell empty. Then remove the dataset and add it again.`,
		{ column, record },
	);
}

/** A uniform sample of the rows that it is offered (Vitter 1985, algorithm R). */
class Reservoir {
	readonly #width: number;
	readonly #codes: Float64Array;
	readonly #labels: Float64Array;
	readonly #scores: Float64Array;
	readonly #persons: string[] = [];
	readonly #random = seededRandomForTests(SAMPLE_SEED);
	#offered = 0;
	#unscored = 0;

	constructor(rows: number, width: number) {
		this.#width = width;
		this.#codes = new Float64Array(rows * width);
		this.#labels = new Float64Array(rows);
		this.#scores = new Float64Array(rows);
	}

	offer(chunk: ColumnChunk, row: number, score: number): void {
		if (Number.isNaN(score)) {
			this.#unscored++;
			return;
		}
		const { length } = this.#labels;
		const at = ++this.#offered <= length ? this.#offered - 1 : Math.floor(this.#random() * this.#offered);
		if (at >= length) return;

		for (let column = 0; column < this.#width; column++)
			this.#codes[at * this.#width + column] = chunk.columns[column]![row]!;
		this.#labels[at] = chunk.labels[row]!;
		this.#scores[at] = score;
		if (chunk.persons !== undefined) this.#persons[at] = personKey(personAt(chunk, row));
	}

	sample(): Sample {
		const rows = Math.min(this.#offered, this.#labels.length);
		const numbers = new Map([...new Set(this.#persons)].map((person, number) => [person, number]));
		return {
			codes: this.#codes.subarray(0, rows * this.#width),
			labels: this.#labels.subarray(0, rows),
			scores: this.#scores.subarray(0, rows),
			persons:
				numbers.size === 0 ? undefined : Int32Array.from(this.#persons, (person) => numbers.get(person)!),
			of: this.#offered,
			unscored: this.#unscored,
		};
	}
}
