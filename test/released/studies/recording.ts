/** The file format of a release's pinned studies: JSON, compressed with Brotli. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync } from "node:zlib";
import type { StudyCase } from "./cases.ts";
import type { Outcome } from "./run.ts";

export interface StudyRecording {
	/** The fixed text of every warning and refusal in the release's code. */
	readonly sentences: readonly string[];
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

export function writeStudies(commit: string, recording: StudyRecording): void {
	writeFileSync(locate(commit), brotliCompressSync(JSON.stringify(recording)));
}
