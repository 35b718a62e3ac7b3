/** What a job found, as tables: of a query each number with its noise, of other techniques whatever they answer. */
import { withoutWarnings } from "../../../src/jobs/results/answerWarnings.ts";
import {
	type Interval,
	intervalText,
	isInterval,
	roundedAnswer,
	roundedValue,
} from "../../../src/jobs/results/digits.ts";
import type { QueryAnswer } from "../../../src/techniques/queries/answer.ts";
import type { NoisyCounts } from "../../../src/techniques/queries/tables.ts";
import { formatWords } from "../../format.ts";
import type { Job } from "./rounds.ts";
import { flattened, isObject } from "./settings.ts";

type Cell = string | number | undefined;
type Noisy = { readonly value: number; readonly interval: Interval } | null;

interface AnswerTable {
	readonly title: string;
	readonly head: readonly string[];
	readonly rows: readonly (readonly Cell[])[];
}

const MAX_LISTED = 64;
const digits = new Intl.NumberFormat("en", { maximumSignificantDigits: 17 });

/** The numbers of an {@link AnswerTable} are already rounded, so this keeps all their digits. */
export function cellText(cell: Cell): string | undefined {
	return typeof cell === "number" ? digits.format(cell) : cell;
}

export function answerTables({
	technique,
	spec,
	answer = {},
}: Pick<Job, "technique" | "spec" | "answer">): AnswerTable[] {
	if (technique === "query" && !("evaluation" in spec)) {
		const { clampedTo } = answer as unknown as QueryAnswer;
		const rows: Cell[][] = estimatesOf(answer as unknown as QueryAnswer).map(([name, noisy]) =>
			noisy === null
				? [name, "unknown: too few records for this much noise"]
				: [name, roundedValue(noisy), intervalText(noisy.interval, digits.format)],
		);
		if (clampedTo) rows.push(["Values clamped to", clampedTo.map(digits.format).join(" to ")]);
		return [{ title: "Answer", head: ["Of", "Answer", "95% interval of the noise"], rows }];
	}
	const single: Cell[][] = [];
	const lists: AnswerTable[] = [];
	for (const [key, value] of flattened(roundedAnswer(withoutWarnings(answer)))) {
		if (Array.isArray(value) && value.length > 0 && value.every(isObject)) {
			const entries = value.map((entry) => new Map(flattened(entry)));
			const keys = [...new Set(entries.flatMap((entry) => [...entry.keys()]))];
			const rows = entries.map((entry) => keys.map((one) => fieldOf(one, entry.get(one))));
			lists.push({ title: wordsOf(key), head: keys.map(wordsOf), rows });
		} else single.push([wordsOf(key), fieldOf(key, value)]);
	}
	return single.length === 0 ? lists : [{ title: "Answer", head: ["Of", "Answer"], rows: single }, ...lists];
}

function estimatesOf(answer: QueryAnswer): [string, Noisy][] {
	switch (answer.kind) {
		case "count":
			return [["Count", answer.count]];
		case "sum":
			return [["Sum", answer.sum]];
		case "mean":
		case "variance":
			return [
				[formatWords(answer.kind), answer.estimate],
				["Records", answer.records],
			];
		case "histogram":
			return [...counted([answer.axis], answer), ["Total", answer.total]];
		case "contingencyTable":
			return [...counted(answer.axes, answer), ["Total", answer.total]];
		case "topK":
			return answer.top.map(({ category, count }) => [category, count]);
		case "quantiles":
			return answer.quantiles?.map((one) => [`Quantile ${one.fraction}`, one]) ?? [["Quantiles", null]];
	}
}

/** The last axis runs fastest. */
function counted(
	axes: readonly { readonly column: string; readonly cells: readonly string[] }[],
	{ counts, halfWidth95 }: NoisyCounts,
): [string, Noisy][] {
	const names = axes.reduce<string[][]>(
		(before, { column, cells }) =>
			before.flatMap((name) => cells.map((cell) => [...name, `${column}: ${cell}`])),
		[[]],
	);
	return counts.map((value, at) => [
		names[at]!.join(", "),
		{ value, interval: [value - halfWidth95, value + halfWidth95] },
	]);
}

function wordsOf(key: string): string {
	return formatWords(
		key.replaceAll(".", " ").replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`),
	);
}

function fieldOf(key: string, value: unknown): Cell {
	return isInterval(key, value) ? value.map(digits.format).join(" to ") : cellOf(value);
}

function cellOf(value: unknown): Cell {
	if (!Array.isArray(value)) return typeof value === "number" ? value : value?.toString();
	if (value.flat().length > MAX_LISTED || value.some(isObject))
		return `${value.length} entries, in the download`;
	return `[${value.map((one) => cellText(cellOf(one))).join("; ")}]`;
}
