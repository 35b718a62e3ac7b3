/** Models for tables with every kind of column and split, drawn from a seed instead of trained. */

import { columnsOf } from "#src/data/features/featureColumns.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import type { Axis, ColumnBins, Term, Tree, TreeModel } from "#src/techniques/trees/model/treeModel.ts";

const LABELS = {
	binary: { kind: "class", column: "outcome", classes: ["alive", "died"] },
	multiclass: { kind: "class", column: "stage", classes: ["0", "I", "II", "III", "IV", "unknown"] },
	regression: { kind: "number", column: "days", bounds: [0, 100] },
} as const;

const EDGES = [[18.1, 40, 65.3, 100], [1e-7, 0.1, 0.3, 7], [], [], [1], [-400, 0, 9000.5], []];

export function describedFor(
	task: TreeModel["task"],
	wards = ["surgery", "cardiology", "other"],
): DatasetSchema {
	const columns = {
		age: { kind: "number", bounds: [0, 100], unit: "years" },
		'Größe [<b>&"]': { kind: "number", bounds: [0, 300], missing: 1 },
		ward: { kind: "category", values: wards },
		diagnosis: { kind: "category", values: Array.from({ length: 70 }, (_, i) => `K${i}`) },
		smoker: { kind: "yes-no", missing: "no" },
		born: { kind: "date", bounds: ["1920-01-01", "2020-12-31"], missing: "1970-01-01" },
		constant: { kind: "number", bounds: [-1, 1], missing: 0 },
	};
	return datasetSchemaShape.parse({
		name: "ward",
		label: LABELS[task],
		features: { scale: "unit", columns },
	});
}

/** For the columns of {@link describedFor}. */
export function drawnModel(kind: TreeModel["kind"], task: TreeModel["task"]): TreeModel {
	const random = seededRandomForTests(7);
	const below = (end: number) => Math.floor(random() * end);
	const outputs = task === "multiclass" ? LABELS.multiclass.classes.length : 1;
	const drawn = (length: number) => Array.from({ length }, () => random() - 0.5);
	const bins = columnsOf(describedFor(task).features).map((column, i): ColumnBins => {
		const isCategory = column.kind === "category";
		const counts = drawn(isCategory ? column.values.length + 1 : EDGES[i]!.length + 2).map(Math.abs);
		const shares = counts.map((count) => count / counts.reduce((sum, one) => sum + one));
		return { kind: isCategory ? "category" : "ordered", edges: EDGES[i]!.map(Math.fround), shares };
	});
	const axis = (column: number, binsPerCell: number): Axis => {
		const { kind, shares } = bins[column]!;
		const cells = Math.ceil(shares.length / binsPerCell);
		const isAnywhere = (bin: number) => binsPerCell > 1 && (kind === "category" || bin === shares.length - 1);
		return {
			column,
			cells,
			cellOf: shares.map((_, bin) => (isAnywhere(bin) ? below(cells) : Math.floor(bin / binsPerCell))),
		};
	};
	const term = (...axes: Axis[]): Term => ({
		axes,
		scores: Float64Array.from(drawn(axes.reduce((count, { cells }) => count * cells, outputs))),
	});
	const tree = (depth: number): Tree => {
		if (depth === 0) return { values: drawn(outputs), records: below(20) };
		const column = below(bins.length);
		const { kind, shares } = bins[column]!;
		const last = below(shares.length - 1);
		const goesLeft = Uint8Array.from(shares, (_, bin) =>
			kind === "category" || bin === shares.length - 1 ? below(2) : Number(bin <= last),
		);
		return { column, goesLeft, left: tree(depth - 1), right: tree(below(depth)) };
	};
	const model = { kind, task, bins, intercept: drawn(outputs), terms: [], trees: [] };
	if (kind === "boosted_trees") return { ...model, trees: Array.from({ length: 30 }, (_, i) => tree(i % 6)) };
	const pairs = [
		term(axis(0, 2), axis(2, 1)),
		term(axis(2, 2), axis(0, 3)),
		term(axis(3, 4), axis(1, 2)),
		term(axis(5, 1), axis(4, 1)),
	];
	return { ...model, terms: [...bins.map((_, column) => term(axis(column, 1))), term(axis(0, 2)), ...pairs] };
}

/** Cells on edges and next to them, out of bounds, missing and unlisted. */
export function awkwardRows(description: DatasetSchema, count: number): string[][] {
	const random = seededRandomForTests(11);
	const choices = columnsOf(description.features).map((column, i) => {
		if (column.kind === "category")
			return [...column.values, ` ${column.values[0]!.toUpperCase()}`, "unlisted", "", "NA"];
		if (column.kind === "yes-no") return ["Yes", "no", "1.0", "F", "", "NA"];
		if (column.kind === "date")
			return [
				"1900-03-01",
				"1968-11-26",
				"1968-11-27",
				"1969-12-31",
				"1970-01-01",
				"1994-08-23",
				"1994-08-24",
				"",
			];
		const near = EDGES[i]!.flatMap((edge) => [edge, Math.fround(edge) * (1 - 2 ** -24)]);
		return [...near, 0, -3.4028234e38, 3.4028234e38, ...("missing" in column ? [""] : [])].map(String);
	});
	return Array.from({ length: count }, () =>
		choices.map((cells) => cells[Math.floor(random() * cells.length)]!),
	);
}
