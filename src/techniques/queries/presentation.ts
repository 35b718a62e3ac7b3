/** Presents the answer to a query: every number with the 95 % interval of its noise. */

import { nameCodes } from "../../data/features/codeNames.ts";
import type { FeatureColumn } from "../../data/features/featureColumns.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { warningsIn } from "../../jobs/results/answerWarnings.ts";
import { personUnitText } from "../../jobs/results/personText.ts";
import type { Cell, JobOutcome, Presentation, ResultView } from "../../jobs/results/presentation.ts";
import { roundedInterval, roundedSpread, roundedValue } from "../../statistics/presentation/digits.ts";
import type { Caveats, QueryAnswer } from "./answer.ts";
import type { ColumnCounts, ColumnsAnswer } from "./columnGrids.ts";
import type { Estimate } from "./estimate.ts";
import { cellsText, FILLED_BUCKET } from "./gridEdges.ts";
import { CLEARLY_FILLED } from "./measuredBounds.ts";
import type { NoisyCounts } from "./tables.ts";

const INTERVAL = "95 % interval of the noise";
const UNKNOWN = "unknown: too few records for this much noise";
const BELOW_ZERO =
	"A count below 0 means few records or none, because the noise is as likely to be negative as positive.";

export function presentQuery(
	{
		query,
		data,
	}: {
		readonly query: { readonly kind: string; readonly column?: string | undefined };
		readonly data?: { readonly description?: DatasetSchema | undefined };
	},
	{ answer }: JobOutcome,
): Presentation {
	const { kind, column } = query;
	const caption = column && `The ${kind} of ${column}.`;
	const { person } = (answer ?? {}) as Caveats;
	const result = answer && queryResult(answer as QueryAnswer, data?.description);
	const summary = [...(result?.summary ?? []), ...(person ? [personUnitText(person)] : [])];
	return {
		subject: kind,
		method: kind,
		result: result && { caption, ...result, summary },
	};
}

/** Presents the answer to a local or a federated query. @param schema names the categories of a `columns` answer */
export function queryResult(answer: QueryAnswer, schema?: DatasetSchema): ResultView {
	const { clampedTo } = answer;
	const { tables, summary = [] } = estimatesOf(answer, schema);
	const clamped = clampedTo ? [`Values outside ${clampedTo.join(" to ")} count as the nearest bound.`] : [];
	return {
		warnings: warningsIn(answer),
		tables,
		summary: [...summary, ...clamped],
	};
}

function estimatesOf(answer: QueryAnswer, schema: DatasetSchema | undefined): ResultView {
	switch (answer.kind) {
		case "count":
			return {
				...estimates([row("count", answer.count)]),
				summary: answer.count.value < 0 ? [BELOW_ZERO] : [],
			};
		case "persons":
			return estimates([row("persons", answer.persons)]);
		case "sum":
			return estimates([row("sum", answer.sum)]);
		case "mean":
		case "variance":
			return estimates([
				answer.estimate === null ? [answer.kind, UNKNOWN, null, null] : row(answer.kind, answer.estimate),
				row("records", answer.records),
			]);
		case "histogram":
			return estimates([...counted([answer.axis], answer), row("total", answer.total)]);
		case "contingencyTable": {
			const title = answer.axes.map(({ column }) => column).join(" / ");
			return estimates([...counted(answer.axes, answer), row("total", answer.total)], title);
		}
		case "columns":
			return columnsResult(answer, schema);
		case "topK":
			return estimates(answer.top.map(({ category, count }) => row(category, count)));
		case "quantiles":
		case "rowsPerPerson": {
			if (answer.quantiles === null) return { summary: [`Quantiles ${UNKNOWN}.`] };
			const rows = answer.quantiles.map((quantile) => [
				quantile.fraction,
				roundedValue(quantile),
				{ interval: roundedInterval(quantile.interval) },
			]);
			return { tables: [{ columns: ["fraction", "answer", INTERVAL], rows }] };
		}
	}
}

/** Shows the cells that stand out from the noise. */
function columnsResult(
	{ columns, standardError }: ColumnsAnswer,
	schema: DatasetSchema | undefined,
): ResultView {
	const described = schema !== undefined && "columns" in schema.features ? schema.features.columns : [];
	const rows = columns.flatMap((one) =>
		[
			...namedCells(
				one,
				standardError,
				described.find(({ name }) => name === one.column),
			),
			["missing", one.missing] as const,
		]
			.filter(([, count]) => count > FILLED_BUCKET * standardError)
			.map(([cell, count]) => [one.column, cell, count]),
	);
	return {
		tables: [{ columns: ["column", "cell", "count"], rows }],
		summary: [
			`Each count has a standard error of ${Number(standardError.toPrecision(2))}. Cells that do not stand out from it are not shown.`,
		],
	};
}

function namedCells(
	one: ColumnCounts,
	standardError: number,
	column: FeatureColumn | undefined,
): (readonly [string, number])[] {
	if (one.grid === "buckets") {
		const names = nameCodes(
			column,
			one.buckets.map(({ bucket }) => bucket),
		);
		return one.buckets.map(({ count }, place) => [names[place]!, count]);
	}
	return one.counts.flatMap((count, cell) =>
		count > CLEARLY_FILLED * standardError ? [[cellsText(one.grid, cell, cell), count] as const] : [],
	);
}

function estimates(rows: readonly Cell[][], title?: string): ResultView {
	if (rows.length === 0) return { summary: ["The answer is empty."] };
	return { tables: [{ title, columns: ["", "answer", INTERVAL, "standard error"], rows }] };
}

function row(name: string, estimate: Estimate): Cell[] {
	const { interval, standardError } = estimate;
	return [
		name,
		roundedValue(estimate),
		{ interval: roundedInterval(interval) },
		roundedSpread(standardError),
	];
}

/** The last axis varies fastest. */
function counted(
	axes: readonly { readonly cells: readonly string[] }[],
	{ counts, halfWidth95, standardError }: NoisyCounts,
): Cell[][] {
	const names = axes.reduce<string[][]>(
		(before, { cells }) => before.flatMap((name) => cells.map((cell) => [...name, cell])),
		[[]],
	);
	return counts.map((value, index) =>
		row(names[index]!.join(" / "), {
			value,
			standardError,
			interval: [value - halfWidth95, value + halfWidth95],
		}),
	);
}
