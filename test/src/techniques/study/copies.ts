/** A huge streamed site: every pass reads a few rows, and merges many copies of its tallies. */
import type { CodedRecords } from "#src/data/dataset.ts";
import { mergeTallies, type StudyProgress, type Tallies } from "#src/techniques/study/passes/question.ts";
import { progressAfter, tallySources } from "#src/techniques/study/passes/studyPass.ts";
import type { Streamed } from "./wholeStudy.ts";

function copiesOf(tallies: Tallies, copies: number): Tallies {
	const total: Tallies = new Map();
	for (const bit of copies.toString(2)) {
		mergeTallies(total, structuredClone(total));
		if (bit === "1") mergeTallies(total, structuredClone(tallies));
	}
	return total;
}

export function copied({ rows, features, labels, columns: names }: CodedRecords, copies: number): Streamed {
	const columns = names.map((_, column) => features.filter((_, at) => at % names.length === column));
	const open = async () => ({
		name: "copies",
		columns: names,
		async *chunks() {
			yield { rows, columns, labels };
		},
		interrupt() {},
		async close() {},
	});
	let progress: StudyProgress = { known: new Map() };
	return async (round) => {
		for (;;) {
			const question = { ...round, known: progress.known };
			progress = progressAfter(
				question,
				copiesOf(await tallySources(question, [open], { memoryMiB: 8 }), copies),
			);
			if (progress.values !== undefined) return progress.values;
		}
	};
}
