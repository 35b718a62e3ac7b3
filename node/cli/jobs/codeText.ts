/** Shows the code of a request in the terminal. The node has already made its control characters visible. */

import { type CodeLine, linesOfDifference, linesOfFile, rowsOf } from "#src/jobs/codeLines.ts";
import type { CodeReview } from "../../api/jobs/trainers.ts";
import type { Output } from "../common/output.ts";
import { table } from "../common/text.ts";

/**
 * @param isWhole whether to show every file in full instead of the difference
 * @param columns the terminal's width. Under a pager, only stderr is still the terminal.
 */
export function codeText(
	{ trainer, code, previous, files }: CodeReview,
	{ colors }: Output,
	isWhole = false,
	columns = process.stdout.columns || process.stderr.columns || 80,
): string {
	const compared =
		previous === undefined
			? "the first here"
			: `compared with ${previous.slice(0, 12)}, the last version approved on this node`;
	const paints = { added: colors.green, removed: colors.red };
	const painted = (line: CodeLine) =>
		rowsOf(line, columns).map((row) => (line.change === undefined ? row : paints[line.change](row)));
	const blocks = files.flatMap(({ path, text, difference }) => {
		const lines = isWhole ? linesOfFile(text) : linesOfDifference(difference);
		return lines.length === 0 ? [] : [[colors.bold(`=== ${path}`), ...lines.flatMap(painted)].join("\n")];
	});
	const rows = files.map(({ path, change, sizeBytes }) => [path, change, sizeBytes]);
	return [
		`Code of trainer ${trainer}, version ${code.slice(0, 12)}, ${compared}:\n${table(["FILE", "CHANGE", "BYTES"], rows, "", colors.bold)}`,
		...blocks,
	].join("\n\n");
}
