/** Boosted splines with every kind of column and term, drawn from a seed instead of trained, and awkward rows for them. */
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { bucketName } from "#src/data/features/bucketName.ts";
import { bucketOfNumber, bucketOfText, unlistedCode } from "#src/data/features/buckets.ts";
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import { CYCLE_PLACES, CYCLES } from "#src/data/features/timestamps.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { BoostedSplinesModel, Source, TreeInput } from "#src/techniques/boostedSplines/model/model.ts";
import type { ColumnBins, Tree } from "#src/techniques/trees/model/treeModel.ts";

export const TASKS = ["binary", "multiclass", "regression", "logarithmic", "survival"] as const;
export type DrawnTask = (typeof TASKS)[number];

const COLUMNS = {
	// The bounds are narrower than the knots, because the model must not clamp to them.
	age: { kind: "number", bounds: [30, 50], unit: "years" },
	'Größe [<b>&"]': {
		kind: "number",
		bounds: [-1e12, 1e12],
		spacing: "logarithmic",
		missing: 1,
		missingValues: [-99],
	},
	seconds: { kind: "number", bounds: [1.7e9, 1.7001e9], missing: 1.7e9, unreadable: "missing" },
	item: { kind: "number", bounds: [0, 5000], codes: true, missing: 0 },
	ward: { kind: "category", values: ["surgery", "外科", "cardiology", "rare"] },
	diagnosis: { kind: "category", values: ["I10", "E11.9", "250"], codes: true },
	site: { kind: "category", values: ["north", "south"].map(bucketOfText).map(bucketName), hashed: true },
	smoker: { kind: "yes-no", missing: "no" },
	born: { kind: "date", bounds: ["1920-01-01", "2020-12-31"], missing: "1970-01-01" },
	seen: { kind: "timestamp", bounds: ["1960-01-01", "2030-12-31"], missing: "2000-01-01" },
	days: { kind: "number", bounds: [0, 4000], missing: 0 },
	died: { kind: "yes-no", missing: "no" },
};
const LABELS = {
	binary: { kind: "class", column: "outcome", classes: ["alive", "dead"] },
	multiclass: { kind: "class", column: "stage", classes: ["I", "II", "III", "IV"] },
	regression: { kind: "number", column: "cost", bounds: [0, 1] },
	logarithmic: { kind: "number", column: "cost", bounds: [0, 1] },
	survival: { kind: "number", column: "cost", bounds: [0, 1] },
} as const;

/** The knots of each column, which are also the edges of its bins. */
const BREAKS: Readonly<Record<string, readonly number[]>> = {
	age: [18.1, 40, 65.3, 100],
	'Größe [<b>&"]': [-3, 1e-7, 0.1, 7, 1e9],
	seconds: [1.7e9, 1.7e9 + 128, 1.7e9 + 90_000],
	item: [0, 250, 4100],
	born: [-400, 0, 9000.5],
	seen: [-1 / 24, 19_753 + 23 / 24, 20_000],
	ratio: [0.1, 1 / 3, 2],
};
const TEXTS = [
	"I10",
	" i10",
	"e11.9",
	"250.0",
	"Z99",
	"Zürich",
	"surgery",
	"外科",
	"RARE",
	"north",
	"South",
	"",
	"NA",
];
const CELLS: Readonly<Record<string, readonly string[]>> = {
	item: ["250", "4343", "-3843", "250.5", "16777217", "7", "0", "4100", ""],
	born: [
		"1900-03-01",
		"1968-11-26",
		"1968-11-27",
		"1970-01-01",
		"1994-08-23",
		"1994-08-24",
		"2100-01-01",
		"",
	],
	seen: ["1969-12-31 22:59", "1969-12-31 23:00", "2024-01-31 11:59 PM", "2024-02-04 03:10", "2029-07-02", ""],
};

/** @param isDerived whether the job adds columns. A survival model always has a derivation */
export function buildSchema(task: DrawnTask, isDerived = false): DatasetSchema {
	const features = { scale: "unit", columns: COLUMNS };
	const registered = datasetSchemaShape.parse({ name: "ward", label: LABELS[task], features });
	const derive = [
		{ name: "ratio", expression: "item / age", bounds: [0, 1] as [number, number] },
		{ name: "copy", expression: "diagnosis" },
		{ name: "night", expression: "hour(seen) < 6" },
	];
	const keys = { ...(isDerived && { derive }), ...(task === "survival" && { time: "days", event: "died" }) };
	return effectiveSchema(registered, keys, "model");
}

/** @param hasBuckets whether the model has learned the bucket of an unlisted text */
export function drawModel(
	schema: DatasetSchema,
	task: DrawnTask,
	seed: number,
	hasBuckets = true,
): BoostedSplinesModel {
	const random = seededRandomForTests(seed);
	const below = (end: number) => Math.floor(random() * end);
	const outputs = task === "multiclass" ? LABELS.multiclass.classes.length : 1;
	const drawScores = (rows = 1) =>
		Array.from({ length: rows * outputs }, () => Math.fround((random() - 0.5) / 2));
	const drawShares = (length: number) => {
		const weights = Array.from({ length }, () => 0.1 + random());
		return weights.map((weight) => weight / sumOf(weights));
	};

	const columns = columnsOf(schema.features);
	const curves = columns.flatMap(({ name, kind }, column) => {
		const knots = kind === "yes-no" ? [0, 1] : BREAKS[name]?.map(Math.fround);
		if (knots === undefined) return [];
		const [scores, shares] = [drawScores(knots.length), drawShares(knots.length + 1)];
		return {
			column,
			knots,
			scores,
			missing: drawScores(),
			shares,
			range: [knots[0]!, knots.at(-1)!] as const,
		};
	});
	const tables = columns
		.flatMap((column, place) => listKeys(column, place, hasBuckets))
		.map((table) => {
			const { length } = table.keys;
			return { ...table, scores: drawScores(length), other: drawScores(), shares: drawShares(length + 1) };
		});

	const ordered = (edges: readonly number[]): ColumnBins => ({
		kind: "ordered",
		edges,
		shares: drawShares(edges.length + 2),
	});
	const binned: (readonly [TreeInput, ColumnBins])[] = [
		...curves.map(({ column, knots }) => [{ column, reads: "value" }, ordered(knots.slice(1))] as const),
		...tables.map(({ column, reads, keys }) => {
			if (reads === "hour") return [{ column, reads }, ordered([3, 23])] as const;
			const bins: ColumnBins =
				below(2) === 0 ? ordered([1, 2]) : { kind: "category", edges: [], shares: drawShares(4) };
			return [{ column, reads, lookup: { keys, codes: keys.map(() => below(3)) } }, bins] as const;
		}),
	];
	const bins = binned.map(([, own]) => own);
	const drawTree = (depth: number): Tree => {
		if (depth === 0) return { values: drawScores(), records: 10 + below(20) };
		const column = below(bins.length);
		const { kind, shares } = bins[column]!;
		const last = below(shares.length - 1);
		const goesLeft = Uint8Array.from(shares, (_, bin) =>
			kind === "category" || bin === shares.length - 1 ? below(2) : Number(bin <= last),
		);
		return { column, goesLeft, left: drawTree(depth - 1), right: drawTree(below(depth)) };
	};
	return {
		task: task === "logarithmic" ? "regression" : task,
		columns: columns.length,
		intercept: drawScores(),
		curves,
		tables,
		inputs: binned.map(([input]) => input),
		bins,
		trees: Array.from({ length: 30 }, (_, i) => drawTree(i % 5)),
		...(task === "logarithmic" && { logLink: { maxScore: 0.5 } }),
		...(task === "survival" && { baseline: { times: [100, 365, 2000], cumulative: [0.05, 0.2, 1.1] } }),
	};
}

function listKeys(
	described: FeatureColumn,
	column: number,
	hasBuckets: boolean,
): (Source & { keys: number[] })[] {
	const sorted = (keys: number[]) => keys.sort((a, b) => a - b);
	if (described.kind === "timestamp")
		return CYCLES.map((reads) => ({ column, reads, keys: [...CYCLE_PLACES[reads].keys()] }));
	if (described.kind === "number" && described.codes)
		return [
			{ column, reads: "bucket", keys: sorted([0, 250, 16_777_217].map((code) => bucketOfNumber(code)!)) },
		];
	if (described.kind !== "category") return [];
	const unlisted = described.codes && hasBuckets ? [unlistedCode(bucketOfText("Z99"))] : [];
	return [
		{ column, reads: "category", keys: [...unlisted, ...(described.name === "site" ? [] : [-1]), 0, 1] },
	];
}

/** Returns rows of the registered columns, with cells on knots and edges, next to them, far beyond them, missing and unlisted. */
export function drawRows(count: number, seed: number): Record<string, string>[] {
	const random = seededRandomForTests(seed);
	const listCells = (name: string, column: { kind: string }): readonly string[] => {
		if (column.kind === "category") return TEXTS;
		if (column.kind === "yes-no") return ["Yes", "no", "1.0", "", "NA"];
		const near = (BREAKS[name] ?? []).flatMap((one) => [
			one,
			Math.fround(one) * (1 - 2 ** -24),
			one * 1.000_000_01,
			one + 40,
		]);
		return (
			CELLS[name] ?? [...near, 0, -99, -3.4e38, 3.4e38, ...("missing" in column ? [""] : [])].map(String)
		);
	};
	const choices = Object.entries(COLUMNS).map(([name, column]) => [name, listCells(name, column)] as const);
	return Array.from({ length: count }, () =>
		Object.fromEntries(choices.map(([name, cells]) => [name, cells[Math.floor(random() * cells.length)]!])),
	);
}
