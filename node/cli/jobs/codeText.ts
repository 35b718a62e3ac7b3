/** Shows the code of a request in the terminal. The node has already made its control characters visible. */
import type { CodeReview } from "../../api/jobs/trainers.ts";
import type { Output } from "../common/output.ts";
import { table } from "../common/text.ts";

/** @param isWhole whether to show every file in full instead of the difference */
export function codeText(
	{ trainer, code, previous, files }: CodeReview,
	{ colors }: Output,
	isWhole = false,
): string {
	const compared =
		previous === undefined
			? "the first here"
			: `compared with ${previous.slice(0, 12)}, the last approved here`;
	const painted = (line: string) =>
		line[0] === "+" ? colors.green(line) : line[0] === "-" ? colors.red(line) : line;
	// Every line of a file is marked or numbered, so that none can pass for a heading.
	const numbered = (line: string, index: number) => `${`${index + 1}`.padStart(5)}  ${line}`;
	const blocks = files.flatMap(({ path, text, difference }) => {
		const shown = (isWhole ? text : difference).replace(/\n$/, "");
		const lines = shown.split("\n").map(isWhole ? numbered : painted);
		return shown === "" ? [] : [[colors.bold(`=== ${path}`), ...lines].join("\n")];
	});
	const rows = files.map(({ path, change, sizeBytes }) => [path, change, sizeBytes]);
	return [
		`Code of trainer ${trainer}, version ${code.slice(0, 12)}, ${compared}:\n${table(["FILE", "CHANGE", "BYTES"], rows, "", colors.bold)}`,
		...blocks,
	].join("\n\n");
}
