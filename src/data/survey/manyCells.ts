/** Warns of columns with many empty, unlisted or out-of-bounds cells, in a whole source and in single files of a folder. */
import { shortList } from "../shortList.ts";
import type { ColumnSummary } from "./columnSummary.ts";
import { type DataSummary, doubtful, type FileCells } from "./recordSurvey.ts";

/** The shares of a column's cells from which the operator is warned. */
const MANY = { missing: 0.25, outside: 0.1 };
/** Fewer cells of a small file reach a share by chance. */
const MIN_FILE_CELLS = 10;

interface Finding {
	readonly count: keyof typeof MANY;
	readonly appliesTo: (column: ColumnSummary) => boolean;
	readonly what: string;
	readonly advice: string;
}

const FINDINGS: readonly Finding[] = [
	{ count: "missing", appliesTo: () => true, what: "are empty", advice: "Check that the export is complete" },
	{
		count: "outside",
		appliesTo: ({ kind }) => kind !== "category",
		what: "are out of bounds, and are clamped except in exact studies",
		advice: "Check the unit; --mapping can convert it",
	},
	{
		count: "outside",
		appliesTo: ({ kind }) => kind === "category",
		what: "are not listed categories",
		advice: "Check the codes; --mapping can translate them",
	},
];

const percent = (share: number) => `(${Math.round(100 * share)}%)`;
const isDoubtful = (rows: number, column: ColumnSummary) => doubtful({ rows, columns: [column] }).length > 0;

export function manyCells({ rows, columns, absent = [] }: DataSummary): string[] {
	return FINDINGS.flatMap(({ count, appliesTo, what, advice }) => {
		const names = columns
			.filter(({ name }) => !absent.includes(name))
			.filter((column) => appliesTo(column) && column[count] >= MANY[count] * rows)
			.filter((column) => count === "missing" || !isDoubtful(rows, column))
			.map((column) => `"${column.name}" ${percent(column[count] / rows)}`);
		return names.length === 0 ? [] : `Many cells ${what}: ${shortList(names)}. ${advice}.`;
	});
}

/** Names the files that would be warned of or refused as deliveries, the worst first. */
export function manyCellsInFiles(
	folder: DataSummary,
	files: readonly FileCells[],
	nameOf: (file: number) => string,
): string[] {
	return FINDINGS.flatMap(({ count, appliesTo, what, advice }) => {
		const found = files.flatMap(({ rows, columns }, file) =>
			columns.flatMap(({ place, ...cells }) => {
				const whole = folder.columns[place]!;
				if (cells[count] < MIN_FILE_CELLS || !appliesTo(whole)) return [];

				// If the whole folder is warned of, only a file that stands out is news.
				const usual = whole[count] / folder.rows;
				const share = cells[count] / rows;
				const isMany = share >= MANY[count] + (usual >= MANY[count] ? usual : 0);
				const isAll =
					count === "outside" &&
					isDoubtful(rows, { ...whole, ...cells, flattened: false }) &&
					!isDoubtful(folder.rows, whole);
				return isMany || isAll ? { file, name: whole.name, share } : [];
			}),
		);
		const names = found
			.sort((a, b) => b.share - a.share)
			.map(({ file, name, share }) => `"${name}" in ${nameOf(file)} ${percent(share)}`);
		if (names.length === 0) return [];
		const apart =
			count === "outside" ? " if you move the file out and add it with `althing data extend`" : "";
		return `In individual files, many cells ${what}: ${shortList(names)}. ${advice}${apart}.`;
	});
}
