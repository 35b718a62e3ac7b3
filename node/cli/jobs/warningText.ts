/** The warnings of a job's answer, for people. */
import { warningsIn } from "../../../src/jobs/results/answerWarnings.ts";
import type { Output } from "../common/output.ts";
import { printable } from "../common/text.ts";

/** One block for each warning, to be printed before the answer's numbers. */
export function warningBlocks(
	answer: object | undefined,
	{ colors }: { readonly colors: Pick<Output["colors"], "bold"> },
): string[] {
	return warningsIn(answer).map(
		({ code, message }) => `${colors.bold("WARNING:")} ${printable(message)} (${printable(code)})`,
	);
}
