/**
 * Retires the schemas that earlier versions of `althing train` derived from records without protection.
 * Provisional schemas list every value in the file, and measured schemas list categories in record order.
 *
 * These schemas carry no marker, so they are recognized by their exact form and by the traces that creating
 * them left. The dataset is removed as by `data remove`, so its budget stays spent, and the next `althing
 * train` measures the file again.
 */

import { z } from "zod";
import { isMissingWord } from "#src/data/features/cellCodes.ts";
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import { isIdentifierName } from "#src/data/identifierNames.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { labelNamesOf } from "#src/data/schema.ts";
import { closing } from "#src/resources.ts";
import { NUMBER_EDGES } from "#src/techniques/queries/measuredBounds.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Store } from "../../store/index.ts";
import { counterpartOf } from "../describing/publicWords.ts";
import { DATASETS, type RegisteredDataset } from "../registered.ts";
import { recognized } from "../sources/location.ts";
import { headerSchema } from "./headerSchema.ts";

type Stores = Pick<Store, "collection" | "mechanismExecutions" | "audit">;
type CategoryColumn = Extract<FeatureColumn, { kind: "category" }>;

const doneSchema = z.strictObject({ at: z.string() });
const UPGRADES = defineCollection("upgrades", doneSchema, "discard", "index");
const DONE = "unsafe-schemas";
const REMOVED = "removed/";
/** The bounds that the earlier command gave to an unmeasured column, and how much of a file it listed. */
const ANY_NUMBER = 3e38;
const ANY_DATE = "0001-01-01";
const LISTED_ROWS = 1_000_000;
const LISTED_VALUES = 1000;
/** The earlier command ran its first histogram within this time after registration. */
const MEASURED_WITHIN_MS = 60_000;
const RARE_COUNT = 5;
/** Lists with this many possible orders do not match the file's order by chance. */
const MANY_ORDERS = 1e4;

/** Runs once for a store, before its datasets are opened. @returns the names of the datasets that were removed */
export async function retireUnsafeSchemas(store: Stores): Promise<string[]> {
	const upgrades = store.collection(UPGRADES);
	if ((await upgrades.get(DONE)) !== undefined) return [];
	const collection = store.collection(DATASETS);
	const candidates = new Map(
		(await Array.fromAsync(collection.entries())).filter(([, set]) => hasTrainForm(set)),
	);
	const histogramTimes = candidates.size === 0 ? new Map<string, number[]>() : await histogramTimesOf(store);
	const retired: string[] = [];
	// Process registered datasets first, because the removed record with the same name is evidence about them.
	for (const [key, dataset] of [...candidates].sort(
		([a], [b]) => Number(a.startsWith(REMOVED)) - Number(b.startsWith(REMOVED)),
	)) {
		const { name } = dataset;
		const times = histogramTimes.get(name) ?? [];
		if (key !== name) {
			if (!retired.includes(name) && (await isProvisional(dataset, times)))
				await collection.put(key, withoutValues(dataset));
			continue;
		}
		const before = candidates.get(`${REMOVED}${name}`);
		const isUnsafe =
			before !== undefined && isMeasuredFrom(dataset, before, times)
				? listsValues(dataset.description) || hasIdentifier(dataset.description)
				: await isProvisional(dataset, times);
		if (!isUnsafe) continue;
		// With this order, a crash leaves either a dataset that is recognized again or no dataset.
		if (before === undefined) await collection.put(`${REMOVED}${name}`, withoutValues(dataset));
		await store.audit.append({ type: "data.removed", dataset: name, facts: {} });
		await collection.delete(name);
		await collection.put(`${REMOVED}${name}`, withoutValues(dataset));
		retired.push(name);
	}
	await upgrades.put(DONE, { at: new Date().toISOString() });
	return retired;
}

/** Whether the earlier command could have written this registration. */
function hasTrainForm({
	name,
	source,
	capacity,
	safeHarbor,
	description,
	content,
}: RegisteredDataset): boolean {
	const { label, features, key } = description;
	return (
		source === "inline" &&
		content !== undefined &&
		description.name === name &&
		[key, capacity, safeHarbor].every((value) => value === undefined) &&
		features.scale === "symmetric" &&
		"columns" in features &&
		features.columns.every((column) => !("unit" in column || "unreadable" in column)) &&
		(label.kind === "number" ||
			(label.kind === "class" && label.otherwise === undefined && isSorted(label.classes)))
	);
}

/** Returns the times of each dataset's Gaussian histogram queries, in ms since 1970. */
async function histogramTimesOf({ mechanismExecutions }: Stores): Promise<Map<string, number[]>> {
	const times = new Map<string, number[]>();
	for await (const [, { budgetId, mechanism, parameters, executedAt }] of mechanismExecutions.entries(
		"query-",
	)) {
		if (mechanism !== "discrete Gaussian" || parameters.query !== "histogram") continue;
		times.getOrInsert(budgetId, []).push(Date.parse(executedAt));
	}
	return times;
}

/** Whether a schema has bounds that only a provisional one has; undefined where it has no bounds. */
function hasProvisionalBounds({ label, features }: DatasetSchema): boolean | undefined {
	const lower = [label, ...columnsOf(features)].flatMap((column) =>
		"bounds" in column ? [column.bounds[0]] : [],
	);
	return lower.length === 0 ? undefined : lower.every((bound) => bound === -ANY_NUMBER || bound === ANY_DATE);
}

async function isProvisional(
	{ description, path, addedAt }: RegisteredDataset,
	histogramTimes: readonly number[],
): Promise<boolean> {
	const byBounds = hasProvisionalBounds(description);
	if (byBounds !== undefined) return byBounds;
	const categories = categoriesOf(description);
	const answersHaveGaps = columnsOf(description.features).every(
		(column) => column.kind === "category" || ("missing" in column && column.missing === "no"),
	);
	if (categories.length === 0 || !answersHaveGaps) return false;
	const addedMs = Date.parse(addedAt);
	const wasMeasured = histogramTimes.some((ms) => ms >= addedMs && ms <= addedMs + MEASURED_WITHIN_MS);
	const isUnsorted = categories.some(({ values }) => !isSorted(values));
	const inFile = await valuesInFile(path, categories).catch(() => undefined);
	if (inFile === undefined) return wasMeasured && isUnsorted;
	if (
		!categories.every(({ values }, i) =>
			isSame(
				values,
				inFile[i]!.map(([value]) => value),
			),
		)
	)
		return false;
	// The lists match the file. An operator may have written matching short lists by chance, so one more sign
	// is not enough.
	const hasRareValue = inFile.flat().some(([, count]) => count < RARE_COUNT);
	const orders = categories
		.flatMap(({ values }) => values.map((_, i) => i + 1))
		.reduce((product, factor) => product * factor, 1);
	return (
		[wasMeasured, isUnsorted, hasRareValue, isUnsorted && orders >= MANY_ORDERS].filter(Boolean).length >= 2
	);
}

/** Values and counts of each column, in the order in which the earlier command listed them. */
async function valuesInFile(
	path: string,
	columns: readonly CategoryColumn[],
): Promise<(readonly [string, number])[][]> {
	const { openTable } = await import("../sources/fileSource.ts");
	const { textSql } = await import("../sources/engine/tableTexts.ts");
	const location = await recognized({ path, given: { columns: columns.map(({ name }) => name) } });
	const { table, engine } = await openTable(location, { limits: { threads: 1, memoryMiB: 256 } });
	await using _engine = closing(engine);
	const lists = [];
	for (const { name } of columns) {
		const column = table.columns.find((one) => one.name === name);
		const cells = `SELECT ${column ? textSql(column) : "''"} AS cell FROM ${table.from} LIMIT ${LISTED_ROWS}`;
		const counted = await engine.connection
			.runAndReadAll(`SELECT cell, count(*) FROM (${cells}) GROUP BY cell`)
			.catch((error: unknown) => Promise.reject(table.explain(error)));
		const values = counted
			.getRows()
			.map(([cell, count]) => [normalText(String(cell)), Number(count)] as const);
		lists.push(values.filter(([value]) => !isMissingWord(value)).slice(0, LISTED_VALUES));
	}
	return lists;
}

/** Whether the earlier command measured `dataset` and registered it to replace the provisional `before`. */
function isMeasuredFrom(
	dataset: RegisteredDataset,
	before: RegisteredDataset,
	histogramTimes: readonly number[],
): boolean {
	const [fromMs, toMs] = [Date.parse(before.addedAt), Date.parse(dataset.addedAt)];
	const wasMeasured = histogramTimes.some(
		(ms) => ms >= fromMs && ms <= toMs && toMs - ms <= MEASURED_WITHIN_MS,
	);
	if (
		!wasMeasured ||
		dataset.content !== before.content ||
		hasProvisionalBounds(before.description) === false
	)
		return false;
	const listed = new Map(categoriesOf(before.description).map(({ name, values }) => [name, values]));
	return columnsOf(dataset.description.features).every((column) => {
		if (column.kind === "number") return column.bounds.every((bound) => NUMBER_EDGES.includes(bound));
		if (column.kind === "date") return column.bounds.every((bound) => bound.endsWith("-01-01"));
		if (column.kind !== "category") return true;
		return isSame(
			column.values,
			listed.get(column.name)?.filter((value) => column.values.includes(value)) ?? [],
		);
	});
}

/** Whether a measured schema has values of the records: categories, or classes other than a public pair such as yes and no. */
function listsValues(description: DatasetSchema): boolean {
	const classes = labelNamesOf(description.label);
	const isPair = classes.length === 2 && classes.some((one, i) => counterpartOf(one) === classes[1 - i]);
	return categoriesOf(description).length > 0 || (classes.length > 0 && !isPair);
}

/** The earlier command treated row numbers as features, and the next run would reuse its schema. */
function hasIdentifier({ features }: DatasetSchema): boolean {
	return columnsOf(features).some(({ name }) => isIdentifierName(name));
}

function withoutValues(dataset: RegisteredDataset): RegisteredDataset {
	const { label, ignore = [] } = dataset.description;
	// The whole header: overlap detection reads the file again with this schema.
	const header = [...dataset.columns, ...(label.kind === "none" ? [] : [label.column]), ...ignore];
	return { ...dataset, description: headerSchema(dataset.name, header) };
}

function categoriesOf({ features }: DatasetSchema): CategoryColumn[] {
	return columnsOf(features).filter((column) => column.kind === "category");
}

function isSorted(values: readonly string[]): boolean {
	return isSame(values, values.toSorted());
}

function isSame(one: readonly string[], other: readonly string[]): boolean {
	return one.length === other.length && one.every((value, i) => value === other[i]);
}
