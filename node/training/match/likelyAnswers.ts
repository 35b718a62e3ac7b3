/** Finds the answers that may be proposed to the operator. The command line and the node share it. */
import type { Mismatch } from "../../api/jobs/fileFit.ts";

/** Returns the answer to each question about a required or similarly named column that has one candidate, by its id. */
export function listLikelyAnswers(mismatches: readonly Mismatch[]): Map<string, string> {
	const questions = mismatches.filter(
		({ id, status, choices }) => id.startsWith("column:") && status === "blocking" && choices?.length === 1,
	);
	const byChoice = Map.groupBy(questions, ({ choices }) => choices![0]!);
	return new Map(
		[...byChoice].flatMap(([choice, asking]) =>
			asking.length === 1 ? [[asking[0]!.id, choice] as const] : [],
		),
	);
}
