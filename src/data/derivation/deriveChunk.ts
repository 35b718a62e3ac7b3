/** Converts chunks of a registered dataset into chunks of an effective schema, one row at a time. */
import type { ColumnChunk } from "../columns.ts";
import { evaluate } from "../expressions/evaluate.ts";
import { MAX_DERIVED_MAGNITUDE } from "../features/derivationKeys.ts";
import { columnsOf } from "../features/featureColumns.ts";
import { PERSON_WORDS } from "../persons/personIds.ts";
import type { DatasetSchema, EffectiveSchema } from "../schema.ts";
import { encodeSurvival } from "../survivalLabel.ts";
import { type CompiledDerivation, compileDerivation, readableColumns } from "./compile.ts";
import { findColumnClasses, findEvent, labelName } from "./effectiveSchema.ts";
import { buildEventReader } from "./survivalColumns.ts";

export class ChunkDeriver {
	readonly #schema: EffectiveSchema;
	readonly #compiled: CompiledDerivation;
	/** The names of a registered chunk's columns, followed by that of its label. */
	readonly #registered: readonly string[];
	readonly #readLabels: LabelReader;
	/** The names of the effective feature columns. */
	readonly columns: readonly string[];

	/** @throws AlthingError as `compileDerivation`, but never for a schema that `effectiveSchema` returned */
	constructor(schema: EffectiveSchema) {
		this.#schema = schema;
		this.#compiled = compileDerivation(schema.derivation);
		this.#registered = readableColumns(schema.derivation.from).map(({ name }) => name);
		this.#readLabels = buildLabelReader(schema);
		this.columns = columnsOf(schema.features).map(({ name }) => name);
	}

	/**
	 * Returns the effective codes of every row, and the rows in the cohort. No value can make it fail.
	 * @param chunk decoded codes of the registered schema
	 */
	evaluate(chunk: CodeColumns): { readonly codes: CodeColumns; readonly cohort: Uint32Array } {
		const { rows } = chunk;
		const { derived, where } = this.#compiled;
		const values = new Map(this.#registered.map((name, at) => [name, chunk.columns[at] ?? chunk.labels]));
		for (const [name, expression] of derived) values.set(name, evaluate(expression, values, rows));
		const codesOf = (name: string) =>
			derived.has(name) ? values.get(name)!.map(saturated) : values.get(name)!;
		const labels = this.#readLabels(codesOf, rows);
		const selected = where && evaluate(where, values, rows);
		const cohort = new Uint32Array(rows);
		let size = 0;
		for (let row = 0; row < rows; row++)
			if ((selected === undefined || selected[row] === 1) && isLabel(labels[row]!, this.#schema.label))
				cohort[size++] = row;
		return { codes: { rows, columns: this.columns.map(codesOf), labels }, cohort: cohort.subarray(0, size) };
	}

	/**
	 * Returns the cohort's rows in their order, with the effective codes. The result may be empty.
	 * @param chunk a decoded chunk of the registered schema
	 */
	derive(chunk: ColumnChunk): ColumnChunk {
		const { codes, cohort } = this.evaluate(chunk);
		const { keys, persons, sides, file } = chunk;
		return {
			rows: cohort.length,
			columns: codes.columns.map((column) => picked(column, cohort)),
			labels: picked(codes.labels, cohort),
			...(file !== undefined && { file }),
			...(keys && { keys: Array.from(cohort, (row) => keys[row]!) }),
			...(persons && { persons: picked(persons, cohort, PERSON_WORDS) }),
			...(sides && { sides: { heldOut: picked(sides.heldOut, cohort), lots: picked(sides.lots, cohort) } }),
		};
	}
}

type CodeColumns = Pick<ColumnChunk, "rows" | "columns" | "labels">;

type LabelReader = (codesOf: (column: string) => Float64Array, rows: number) => Float64Array;

/** Builds the function that computes the labels of some rows from their columns. */
export function buildLabelReader(schema: DatasetSchema): LabelReader {
	const { label } = schema;
	if (label.kind === "none") return (_, rows) => new Float64Array(rows);
	const name = labelName(schema)!;
	if (label.kind === "class") {
		const otherCode = label.otherwise === undefined ? undefined : label.classes.indexOf(label.otherwise);
		const eventCode = findColumnClasses(schema)?.indexOf(label.classes[1]!);
		const read = (code: number) => {
			if (code < 0) return otherCode ?? code;
			return eventCode === undefined || !Number.isFinite(code) ? code : Number(code === eventCode);
		};
		if ((otherCode ?? eventCode) !== undefined) return (codesOf) => codesOf(name).map(read);
	}
	if (label.kind !== "survival") return (codesOf) => codesOf(name);

	const { column, value } = findEvent(schema);
	const readEvent = buildEventReader(column, value);
	return (codesOf) => {
		const events = codesOf(column.name);
		return codesOf(name).map((time, row) => {
			const event = readEvent(events[row]!);
			return Number.isNaN(event) ? event : encodeSurvival(time, event === 1, label.bounds[1]);
		});
	};
}

/** Keeps a value finite in float32, so that no row can make a model fail. Null stays null. */
export function saturated(value: number): number {
	return Math.max(-MAX_DERIVED_MAGNITUDE, Math.min(MAX_DERIVED_MAGNITUDE, value));
}

function isLabel(code: number, label: DatasetSchema["label"]): boolean {
	return label.kind === "class" ? code >= 0 : Number.isFinite(code);
}

/** @param width the number of values in a row */
function picked<Values extends Float64Array | Uint32Array | Uint8Array>(
	values: Values,
	rows: Uint32Array,
	width = 1,
): Values {
	const kept = values.slice(0, rows.length * width) as Values;
	for (let at = 0; at < rows.length; at++)
		for (let i = 0; i < width; i++) kept[at * width + i] = values[rows[at]! * width + i]!;
	return kept;
}
