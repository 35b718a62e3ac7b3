/** The CSV table of a job whose technique has none of its own: one row for each value, with all digits. */
import type { CsvValue } from "#src/csv.ts";
import { isInterval } from "#src/statistics/presentation/digits.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { METRICS, measurementsOf } from "./learning.ts";

/** The path of the list that a value is in, its position there from 1, and its path within that entry. */
type Place = readonly [table: string, row: number | undefined, field: string];

/**
 * Returns the answer, each round's metrics in the table `rounds`, the result's coverage in the tables
 * `coverage.*`, and a model's privacy cost as `modelCost.*`. The first row names the columns.
 */
export function fieldRows(job: JobDetail): CsvValue[][] {
	const metrics = METRICS.flatMap((metric) =>
		measurementsOf(job, metric).flatMap(({ rounds, value, interval }) => [
			...rowsOf(value, ["rounds", rounds, metric.key]),
			...rowsOf(interval, ["rounds", rounds, `${metric.key}Interval`]),
		]),
	);
	const { summary, warnings, members = [] } = job.coverage ?? {};
	const coverage = {
		summary,
		// An answer has these warnings already.
		warnings: job.answer ? [] : warnings,
		members: members.map(({ peer: _, ...member }) => member),
	};
	const top: Place = ["", undefined, ""];
	return [
		...listValueRows(job.answer ?? {}),
		...metrics,
		...rowsOf(job.finalEvaluation?.errorCap, ["rounds", job.finalEvaluation?.round, "errorCap"]),
		...rowsOf({ coverage }, top),
		...rowsOf({ modelCost: job.modelCost }, top),
	];
}

/** Returns any result in the same columns. */
export function listValueRows(result: object): CsvValue[][] {
	return [["table", "row", "field", "value"], ...rowsOf(result, ["", undefined, ""])];
}

/** Appends the result's coverage to a technique's own table. */
export function withCoverageRows(rows: readonly CsvValue[][], { coverage }: JobDetail): CsvValue[][] {
	const [columns = []] = rows;
	const added: Record<string, CsvValue>[] = coverage
		? [
				{ quantity: "coverage", note: coverage.summary },
				...coverage.warnings.map(({ message }) => ({ quantity: "warning", note: message })),
			]
		: [];
	return [...rows, ...added.map((row) => columns.map((column) => row[String(column)]))];
}

function rowsOf(value: unknown, [table, row, field]: Place): CsvValue[][] {
	if (value === undefined) return [];
	if (isInterval(field, value)) return rowsOf({ lower: value[0], upper: value[1] }, [table, row, field]);
	if (Array.isArray(value))
		return value.flatMap((item, at) => rowsOf(item, [pathOf(table, row, field), at + 1, ""]));
	if (typeof value === "object" && value !== null)
		return Object.entries(value).flatMap(([key, one]) => rowsOf(one, [table, row, pathOf(field, key)]));
	return [[table, row, field, typeof value === "number" ? value : String(value ?? "")]];
}

function pathOf(...parts: readonly CsvValue[]): string {
	return parts.filter((part) => part !== undefined && part !== "").join(".");
}
