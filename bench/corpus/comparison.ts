/** Reads a file as `althing testnet --data` does, without a flag, and compares each column with what pandas counts. */
import { AlthingError } from "../../crypto/error.ts";
import { columnName } from "../../node/data/files/header.ts";
import { columnsOf, type FeatureColumn } from "../../src/data/features/featureColumns.ts";
import { codesOf } from "../../testnet/rehearsal/codes.ts";
import { readSites } from "../../testnet/rehearsal/sites.ts";
import { stacked } from "../../testnet/rehearsal/table.ts";

/** What exports.py counts in a column. */
export interface Expected {
	readonly name: string;
	readonly records: number;
	readonly missing: number;
	/** Also as it is after rounding to 15 digits, if that differs. */
	readonly distinct: readonly number[];
	/** Of the finite values of a numeric column. */
	readonly sum?: number;
	readonly absoluteSum?: number;
}

export interface ColumnOutcome {
	readonly name: string;
	/** `told` and `left out` need a notice that names the column. */
	readonly outcome: "equal" | "told" | "left out" | "silent";
	/** The counts that differ. */
	readonly differences: readonly string[];
}

export interface FileOutcome {
	/** The error's message. */
	readonly refusal?: string;
	readonly columns: readonly ColumnOutcome[];
}

const SUM_TOLERANCE = 1e-12;

export async function compareFile(path: string, expected: readonly Expected[]): Promise<FileOutcome> {
	const notices: string[] = [];
	const options = { files: [path], name: "corpus", nodes: 2, runsJob: false, ignore: [] };
	const sites = await readSites(options, undefined, (notice) => void notices.push(notice)).catch(
		(error: unknown) => {
			if (error instanceof AlthingError) return error;
			throw error;
		},
	);
	if (sites instanceof AlthingError) return { refusal: sites.message, columns: [] };

	const { schema } = sites[0]!;
	const table = stacked(sites.map((site) => site.table));
	const codes = codesOf(table, schema);
	const leftOut = notices.flatMap((notice) => /^Left out as [^:]+: (.*)\.$/s.exec(notice)?.[1] ?? []);
	const columns = expected.map((counts): ColumnOutcome => {
		const name = columnName(counts.name);
		const column = columnsOf(schema.features).find((one) => one.name === name);
		if (notices.some((notice) => notice.startsWith(`The file's column "${name}" is called`)))
			return { name, outcome: "told", differences: ["name"] };
		if (column === undefined) {
			const isTold =
				leftOut.some((list) => `, ${list}, `.includes(`, ${name}, `)) ||
				notices.some((notice) => notice.startsWith(`"${name}" is an unnamed`));
			return { name, outcome: isTold ? "left out" : "silent", differences: ["column"] };
		}

		const differences = differencesOf(column, codes.get(name)!, table.get(name)!, counts);
		const isTold = !differences.includes("records") && notices.some((notice) => tellsOfLoss(notice, name));
		return { name, outcome: differences.length === 0 ? "equal" : isTold ? "told" : "silent", differences };
	});
	return { columns };
}

function tellsOfLoss(notice: string, column: string): boolean {
	return notice.includes(`"${column}"`) && /counts? as (?:missing|one)/.test(notice);
}

function differencesOf(
	column: FeatureColumn,
	codes: Float64Array,
	cells: readonly string[],
	{ records, missing, distinct, sum, absoluteSum = 0 }: Expected,
): string[] {
	const rows = [...codes.keys()].filter((row) => !Number.isNaN(codes[row]));
	const isCategory = column.kind === "category";
	// A value outside the list keeps its own weight in a column with `codes`, although its bucket may be shared.
	const values = rows.map((row) => (isCategory && column.codes ? cells[row] : codes[row]));
	const total = rows.reduce((all, row) => all + (isCategory ? Number(cells[row]) || 0 : codes[row]!), 0);
	const agreements = {
		records: codes.length === records,
		missing: codes.length - rows.length === missing,
		distinct: distinct.includes(new Set(values).size),
		sum: sum === undefined || Math.abs(total - sum) <= SUM_TOLERANCE * absoluteSum,
	};
	return Object.entries(agreements).flatMap(([count, agrees]) => (agrees ? [] : count));
}
