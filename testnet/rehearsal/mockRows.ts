/**
 * Draws mock rows from a public schema. All columns share one hidden factor, so that a model finds something to learn
 * and no column determines another. Most rows are steered into the job's cohort.
 */

import { cellOf } from "../../node/models/cells.ts";
import { compileDerivation, readableColumns, withSources } from "../../src/data/derivation/compile.ts";
import { labelName, registeredSchemaOf } from "../../src/data/derivation/effectiveSchema.ts";
import { cohortTest } from "../../src/data/derivation/modelInputs.ts";
import { tokensOf } from "../../src/data/expressions/tokens.ts";
import { unlistedCode } from "../../src/data/features/buckets.ts";
import { missingCodeValues } from "../../src/data/features/cellCodes.ts";
import { unlistedClusters } from "../../src/data/features/clusterColumns.ts";
import {
	type Bounds,
	dayBounds,
	dayOf,
	type FeatureColumn,
	isDated,
	wordsOf,
} from "../../src/data/features/featureColumns.ts";
import { keyColumnsOf } from "../../src/data/features/keyColumns.ts";
import { fromSignedLog, signedLog } from "../../src/data/features/logarithm.ts";
import { cyclesOf } from "../../src/data/features/timestamps.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { normalCdf, normalQuantile } from "../../src/statistics/normal.ts";
import { type Codes, derivedCodes } from "./codes.ts";
import type { Table } from "./table.ts";

/** The correlation of each column's normal score with the hidden factor. */
const LOADING = 0.6;
/** The share of rows that lack one cell, if the schema allows it. */
const GAP_SHARE = 0.05;
const COHORT_SHARE = 0.8;
/**
 * A row outside the cohort is drawn again this often. For narrow cohorts, the later half of the draws also uses the job's
 * constants and the cells of rows that fit.
 */
const REDRAWS = 200;
const ROWS_PER_PERSON = 2;
const CLUSTERS_PER_SITE = 10;
/** The number of codes in a category that lists none. */
const MOCK_CODES = 50;

/**
 * @param schema the registered schema, or a job's effective one
 * @param site seeds the rows. Neighboring sites share most of their keys and no person
 * @returns the registered columns
 */
export function mockRows(schema: DatasetSchema, rows: number, site: number): Table {
	const registered = registeredSchemaOf(schema);
	const columns = readableColumns(registered);
	const random = seededRandomForTests(site + 1);
	const normal = () => normalQuantile(random() || 0.5);
	const factors = Array.from({ length: rows }, normal);
	const constants = constantsIn(schema);
	const draw = (column: FeatureColumn, row: number, mayUseConstants = false): number => {
		const quantile = normalCdf(LOADING * factors[row]! + Math.sqrt(1 - LOADING ** 2) * normal());
		const hinted = mayUseConstants && random() < 0.5 ? nearConstants(column, constants, random) : undefined;
		return hinted ?? codeAt(column, quantile);
	};
	const codes: Codes = new Map(
		columns.map((column) => [column.name, Float64Array.from(factors, (_, row) => draw(column, row))]),
	);

	const gappy = columns.filter((column) => "missing" in column && column.name !== labelName(schema));
	for (let row = 0; row < rows && gappy.length > 0; row++)
		if (random() < GAP_SHARE) codes.get(gappy[Math.floor(random() * gappy.length)]!.name)![row] = Number.NaN;

	const steered = steeredColumns(schema, columns);
	const isMember = factors.map(() => random() < COHORT_SHARE);
	let unfit = steered.length === 0 ? [] : unfitRows(codes, schema, isMember);
	for (let redraw = 0; redraw < REDRAWS && unfit.length > 0; redraw++) {
		const isSearching = 2 * redraw >= REDRAWS;
		const isUnfit = new Set(unfit);
		const models = isSearching
			? [...isMember.keys()].filter((row) => isMember[row] && !isUnfit.has(row))
			: [];
		for (const row of unfit) {
			const model = models[Math.floor(random() * models.length)];
			for (const column of steered) {
				const cells = codes.get(column.name)!;
				cells[row] = model !== undefined && random() < 0.5 ? cells[model]! : draw(column, row, isSearching);
			}
		}
		unfit = unfitRows(codes, schema, isMember);
	}

	const ids = (idOf: (row: number) => string) => factors.map((_, row) => idOf(row));
	const { person } = registered;
	return new Map([
		...(person === undefined
			? []
			: [[person, ids((row) => `mock-${site}-${Math.floor(row / ROWS_PER_PERSON)}`)] as const]),
		...keyColumnsOf(registered).map(
			(key) => [key, ids((row) => `mock${row % 4 === 0 ? `${site}x` : ""}${row}`)] as const,
		),
		...unlistedClusters(registered).map(
			(name) =>
				[name, ids((row) => `mock-${Math.floor(row / ROWS_PER_PERSON) % CLUSTERS_PER_SITE}`)] as const,
		),
		...columns.map(
			(column) => [column.name, Array.from(codes.get(column.name)!, textWriter(column))] as const,
		),
	]);
}

function textWriter(column: FeatureColumn): (code: number) => string {
	return (code) =>
		column.kind === "yes-no" && !Number.isNaN(code)
			? wordsOf(column)[code === 1 ? "yes" : "no"][0]!
			: String(cellOf(column, code) ?? "");
}

/** Returns a column's code at a quantile of the uniform distribution. Whole bounds give whole numbers, such as event codes. */
function codeAt(column: FeatureColumn, quantile: number): number {
	if (column.kind === "timestamp") {
		const day = codeAt({ ...column, kind: "date" }, quantile);
		// The quantile's later digits are as good as random.
		return day + (cyclesOf(column).includes("hour") ? Math.floor(24 * ((quantile * 1e6) % 1)) / 24 : 0);
	}
	if (column.kind === "category" && column.values.length === 0)
		return unlistedCode(Math.floor(quantile * MOCK_CODES));
	if (column.kind === "number" && column.spacing !== undefined) {
		const [low, high] = column.bounds.map(signedLog) as [number, number];
		const value = Number(fromSignedLog(low + quantile * (high - low)).toPrecision(6));
		return Math.max(column.bounds[0], Math.min(column.bounds[1], value));
	}

	const [least, largest] = boundsOf(column);
	if (!Number.isInteger(least) || !Number.isInteger(largest))
		return Math.max(least, Math.min(largest, Number((least + quantile * (largest - least)).toPrecision(6))));
	const code = Math.min(largest, least + Math.floor(quantile * (largest - least + 1)));
	// A wide range from 0 may hold survival times or be put under a logarithm.
	const isUnsuitable =
		(code === 0 && least === 0 && largest >= 10 && column.kind === "number") ||
		missingCodeValues(column).has(code);
	return isUnsuitable ? code + (code < largest ? 1 : -1) : code;
}

function boundsOf(column: FeatureColumn): Bounds {
	if (column.kind === "number") return column.bounds;
	if (isDated(column)) return dayBounds(column);
	return [0, column.kind === "category" ? column.values.length - 1 : 1];
}

/** Returns the numbers, and the days of the dates, in a job's expressions. */
function constantsIn({ derivation }: DatasetSchema): number[] {
	const texts = [
		derivation?.where ?? [],
		derivation?.columns.map(({ expression }) => expression) ?? [],
	].flat();
	return texts
		.flatMap(tokensOf)
		.flatMap(({ kind, value }) =>
			kind === "number" ? [Number(value), -value] : kind === "text" ? dayOf(value) : [],
		)
		.filter(Number.isFinite);
}

/** Draws one of the constants within a column's bounds, or a value between it and another one or a bound. */
function nearConstants(column: FeatureColumn, constants: readonly number[], random: () => number) {
	if (column.kind !== "number" && !isDated(column)) return undefined;
	const [least, largest] = boundsOf(column);
	const marks = [least, largest, ...constants.filter((value) => value >= least && value <= largest)];
	const [from, to] = [0, 1].map(() => marks[Math.floor(random() * marks.length)]!) as [number, number];
	const value = random() < 0.5 ? from : from + random() * (to - from);
	return isDated(column) ? Math.round(value) : value;
}

/** Returns the registered columns on which the cohort or a derived column depends. */
function steeredColumns(schema: DatasetSchema, columns: readonly FeatureColumn[]): FeatureColumn[] {
	const { derivation } = schema;
	const bounded = derivation?.columns.filter(({ bounds }) => bounds !== undefined) ?? [];
	const sources =
		derivation &&
		withSources(
			compileDerivation(derivation),
			bounded.map(({ name }) => name),
		);
	const tested = cohortTest(schema)?.inputs.map(({ name }) => name);
	return columns.filter(({ name }) => sources?.has(name) || tested?.includes(name));
}

/** Returns the rows that should be in the cohort and are not, or whose derived numbers, such as durations, are out of bounds. */
function unfitRows(registered: Codes, schema: DatasetSchema, isMember: readonly boolean[]): number[] {
	const { codes, inCohort } = derivedCodes(registered, schema, isMember.length);
	const bounded = schema.derivation!.columns.flatMap(({ name, bounds }) =>
		typeof bounds?.[0] === "number" ? { values: codes.get(name)!, bounds: bounds as Bounds } : [],
	);
	return [...isMember.keys()].filter(
		(row) =>
			(isMember[row] && !inCohort[row]) ||
			bounded.some(({ values, bounds: [least, largest] }) => values[row]! < least || values[row]! > largest),
	);
}
