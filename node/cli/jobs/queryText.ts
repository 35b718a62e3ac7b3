/** Answers to queries for a terminal: every number with the 95 % interval of its noise. */

import { intervalText, roundedSpread, roundedValue } from "../../../src/jobs/results/digits.ts";
import type { QueryAnswer } from "../../../src/techniques/queries/answer.ts";
import type { Estimate } from "../../../src/techniques/queries/estimate.ts";
import type { NoisyCounts } from "../../../src/techniques/queries/tables.ts";
import { type Cell, printable, table } from "../common/text.ts";
import { warningBlocks } from "./warningText.ts";

type Heading = (text: string) => string;
const ESTIMATE_HEAD = ["", "ANSWER", "95 % INTERVAL OF THE NOISE", "STANDARD ERROR"];
const BELOW_ZERO = "\n\nBelow 0 means few records or none: the noise takes away as often as it adds.";
const NOTHING = "The answer is empty.";

export function queryText(answer: QueryAnswer, heading: Heading): string {
	const { clampedTo } = answer;
	return [
		...warningBlocks(answer, { colors: { bold: (text) => heading(String(text)) } }),
		estimatesText(answer, heading),
		...(clampedTo ? [`Values outside ${clampedTo.join(" to ")} count as the nearest bound.`] : []),
	].join("\n\n");
}

function estimatesText(answer: QueryAnswer, heading: Heading): string {
	const rows = (lines: readonly (readonly Cell[])[]) => table(ESTIMATE_HEAD, lines, NOTHING, heading);
	switch (answer.kind) {
		case "count":
			return `${rows([line("count", answer.count)])}${answer.count.value < 0 ? BELOW_ZERO : ""}`;
		case "sum":
			return rows([line("sum", answer.sum)]);
		case "mean":
		case "variance":
			return rows([
				answer.estimate === null
					? [answer.kind, "unknown: too few records for this much noise", undefined, undefined]
					: line(answer.kind, answer.estimate),
				line("records", answer.records),
			]);
		case "histogram":
			return rows([...counted(answer.axis.cells, answer), line("total", answer.total)]);
		case "contingencyTable": {
			const cells = answer.axes.reduce<string[]>(
				(names, axis) =>
					names.flatMap((name) => axis.cells.map((cell) => (name === "" ? cell : `${name} / ${cell}`))),
				[""],
			);
			const title = answer.axes.map(({ column }) => column).join(" / ");
			return `${printable(title)}\n${rows([...counted(cells, answer), line("total", answer.total)])}`;
		}
		case "topK":
			return rows(answer.top.map(({ category, count }) => line(category, count)));
		case "quantiles":
			return answer.quantiles === null
				? "Quantiles unknown: too few records for this much noise."
				: table(
						["FRACTION", "ANSWER", "95 % INTERVAL OF THE NOISE"],
						answer.quantiles.map((quantile) => [
							quantile.fraction,
							String(roundedValue(quantile)),
							intervalText(quantile.interval),
						]),
						NOTHING,
						heading,
					);
	}
}

function line(name: string, estimate: Estimate): Cell[] {
	const { interval, standardError } = estimate;
	return [name, String(roundedValue(estimate)), intervalText(interval), String(roundedSpread(standardError))];
}

function counted(names: readonly string[], { counts, halfWidth95, standardError }: NoisyCounts): Cell[][] {
	return counts.map((value, index) =>
		line(names[index]!, { value, standardError, interval: [value - halfWidth95, value + halfWidth95] }),
	);
}
