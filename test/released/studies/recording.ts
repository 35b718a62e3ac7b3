/** The file format of a release's pinned studies: JSON, compressed with Brotli. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync } from "node:zlib";
import type { StudyCase } from "./cases.ts";
import type { Outcome } from "./run.ts";

export interface StudyRecording {
	/** The fixed text of every warning and refusal in the release's code. Only release 0.4.0 has it. */
	readonly sentences?: readonly string[];
	/** What `listModes` returned in the release. Release 0.4.0 lacks it. */
	readonly modes?: readonly string[];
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

/** Returns the modes, such as `glm none 5`, for which the recording has only refusals or no analysis. */
export function findUnpinnedModes({ studies }: StudyRecording, modes: readonly string[]): string[] {
	const pinned = studies.flatMap(({ study, outcome }) => {
		const { privacy } = study.job as { privacy: { mechanism: string } };
		const results = outcome.answer.analyses.filter((analysis) => !("refused" in analysis));
		return results.map(({ kind }) => `${kind} ${privacy.mechanism} ${study.revision}`);
	});
	return modes.filter((mode) => !pinned.includes(mode));
}

export function writeStudies(commit: string, recording: StudyRecording): void {
	writeFileSync(locate(commit), brotliCompressSync(JSON.stringify(recording)));
}
