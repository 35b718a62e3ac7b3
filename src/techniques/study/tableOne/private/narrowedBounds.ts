/**
 * Writes and reads the warning that a private Table 1 has narrowed some columns. It is the answer's only record of them,
 * and no field can be added or word changed, because members with different builds must compute the same answer.
 */
import type { AnswerWarning } from "../../../../jobs/results/answerWarnings.ts";
import { roundedInterval } from "../../../../statistics/presentation/digits.ts";

const CODE = "study.narrowed_bounds";
const OPENING =
	"The public bounds are much wider than the data, so means and their intervals are of clamped values: ";

const entryStart = (name: string) => `"${name}" to [`;

export function narrowedWarning(
	columns: readonly { readonly name: string; readonly window: readonly [number, number] }[],
): AnswerWarning {
	const entries = columns.map(
		({ name, window }) => `${entryStart(name)}${roundedInterval(window).join(", ")}]`,
	);
	return {
		code: CODE,
		message: `${OPENING}${entries.join(", ")}. They miss outliers too few to show through the noise. Tighter bounds in the schema avoid this.`,
	};
}

export function isNarrowed(warnings: readonly AnswerWarning[], name: string): boolean {
	const message = warnings.find(({ code }) => code === CODE)?.message ?? "";
	return [OPENING, "], "].some((before) => message.includes(before + entryStart(name)));
}
