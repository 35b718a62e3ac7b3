/** Shows the warnings about a file's rows before a training is paid for, and asks whether to continue. */
import { AlthingError } from "../../crypto/error.ts";
import type { DatasetDetail } from "../api/data/datasets.ts";
import type { Run } from "./run.ts";

/** Returns the warnings of a registration about columns that seem to identify persons, and rows that repeat or are no records. */
export function rowWarnings({ summary }: DatasetDetail): string[] {
	return (summary?.rowWarnings ?? [])
		.filter(({ kind }) => kind !== "repeatedKey")
		.map(({ message }) => message);
}

/**
 * Warns of repeated records before the training is paid for, because they weaken its guarantee. An operator
 * who is asked must agree to go on. Odd files of a folder are named too.
 * @throws AlthingError `train.cancelled`
 */
export async function confirmRows(run: Pick<Run, "show">, { summary }: DatasetDetail): Promise<void> {
	const doubts = (summary?.rowWarnings ?? []).filter(({ kind }) => kind === "repeatedRecords");
	const warnings = [...(summary?.fileWarnings ?? []), ...doubts.map((one) => one.message)];
	await confirmWarnings(run, warnings, doubts.length > 0);
}

/** Shows warnings, if there are any. @throws AlthingError `train.cancelled` if they are a question, and the answer is no */
export async function confirmWarnings(
	{ show }: Pick<Run, "show">,
	warnings: readonly string[],
	isQuestion: boolean,
): Promise<void> {
	if (warnings.length === 0) return;

	if (!(await show({ kind: "rows", warnings: [...warnings], isQuestion })) && isQuestion)
		throw new AlthingError(
			"train.cancelled",
			"Nothing was trained. Correct the files or the flags, and run the command again.",
		);
}
