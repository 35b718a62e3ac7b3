/** The file format of a release's pinned studies: JSON, compressed with Brotli. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync } from "node:zlib";
import type { StudyCase } from "./cases.ts";
import type { Outcome } from "./run.ts";

export interface StudyRecording {
	readonly studies: readonly {
		readonly study: StudyCase;
		readonly description: object;
		readonly outcome: Outcome;
	}[];
}

export const STUDIES_FILE = "studies.json.br";

const locate = (commit: string) => join(import.meta.dirname, "..", commit, STUDIES_FILE);

export function readStudies(commit: string): StudyRecording {
	return JSON.parse(String(brotliDecompressSync(readFileSync(locate(commit)))));
}

/** Returns the modes, such as `glm none`, for which the recording has only refusals or no analysis. */
export function findUnpinnedModes({ studies }: StudyRecording, modes: readonly string[]): string[] {
	const pinned = studies.flatMap(({ study, outcome }) => {
		const { privacy } = study.job as { privacy: { mechanism: string } };
		const results = outcome.answer.analyses.filter((analysis) => !("refused" in analysis));
		return results.map(({ kind }) => `${kind} ${privacy.mechanism}`);
	});
	return modes.filter((mode) => !pinned.includes(mode));
}

export function writeStudies(commit: string, recording: StudyRecording): void {
	writeFileSync(locate(commit), brotliCompressSync(JSON.stringify(recording)));
}
