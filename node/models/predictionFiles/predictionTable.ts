/** The decisions at a threshold, and predictions as CSV. The command line and the dashboard share both. */
import { AlthingError } from "#crypto/error.ts";
import { type CsvValue, csvLine } from "#src/csv.ts";
import type { Predictions } from "../../api/jobs/models.ts";
import type { RowName, RowNames } from "./rowNames.ts";

/**
 * Appends an output that is 1 if a probability is at least the threshold, as in a validation's table of thresholds. With two
 * classes, there is one for the second class. Otherwise there is one for each class, or for each horizon.
 * @throws AlthingError `model.bad_threshold` if the outputs are not probabilities
 */
export function addDecisions(answer: Predictions, threshold: number | undefined): Predictions {
	if (threshold === undefined) return answer;
	const { names, outputs, classes, horizons } = answer;
	if (names === undefined || (classes ?? horizons) === undefined)
		throw new AlthingError(
			"model.bad_threshold",
			"This model does not predict probabilities, so it has no threshold. Leave the threshold out.",
		);

	const first = classes !== undefined && names.length === 2 ? 1 : 0;
	return {
		...answer,
		names: [...names, ...names.slice(first).map((name) => `${name} >= ${threshold}`)],
		outputs: outputs.map((row) => [...row, ...row.slice(first).map((value) => Number(value >= threshold))]),
	};
}

/** Yields each answer with the names of its rows. */
export async function* pairWithNames(
	answers: AsyncIterable<Predictions>,
	{ read }: RowNames,
): AsyncIterable<readonly [Predictions, RowName[]]> {
	const names = (async function* () {
		yield* read();
	})();
	try {
		for await (const answer of answers)
			yield [answer, await Array.fromAsync(answer.outputs, async () => (await names.next()).value!)];
	} finally {
		await names.return();
	}
}

/**
 * Yields the header and the lines of each answer. Every row has a line, whose cells are empty if it has no prediction.
 * @param escapeText is applied to every text
 */
export async function* formatPredictionsCsv(
	answers: AsyncIterable<Predictions>,
	rowNames: RowNames,
	escapeText = (text: string) => text,
): AsyncIterable<string> {
	const formatLine = (cells: readonly CsvValue[]) =>
		`${csvLine(cells.map((cell) => (typeof cell === "string" ? escapeText(cell) : cell)))}\r\n`;
	let isFirst = true;
	for await (const [answer, rows] of pairWithNames(answers, rowNames)) {
		const { outputs, classes, names = outputs[0]!.map((_, i) => `output ${i + 1}`) } = answer;
		if (isFirst) yield formatLine([...rowNames.columns, ...(classes ? ["class"] : []), ...names]);
		const lines = outputs.map((values, row) =>
			formatLine([
				...rows[row]!,
				...(classes ? [classes[row]] : []),
				...names.map((_, output) => values[output]),
			]),
		);
		yield lines.join("");
		isFirst = false;
	}
}
