/** The files that hold what a release showed of each released store. */
import { readFileSync, writeFileSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync } from "node:zlib";
import type { ReleasedCommit } from "../commits.ts";
import { ReleasedOrganizations } from "../organizations.ts";
import { isRead, type Readings } from "./collect.ts";

export interface Recording {
	/** The version whose code made the recording. */
	readonly version: string;
	readonly readings: Readings;
	/** A compliance report and the files that verify it, in base64 by name. */
	readonly evidence?: Readonly<Record<string, string>>;
}

function locate(commit: ReleasedCommit): string {
	return join(import.meta.dirname, "..", commit, "presentation.json.br");
}

export function readRecording(commit: ReleasedCommit): Recording {
	return JSON.parse(brotliDecompressSync(readFileSync(locate(commit))).toString());
}

export function writeRecording(commit: ReleasedCommit, recording: Recording): void {
	writeFileSync(locate(commit), brotliCompressSync(JSON.stringify(recording)));
}

/** Starts the organizations whose readings are recorded, each alone. */
export async function openStore(commit: ReleasedCommit): Promise<ReleasedOrganizations> {
	const slugs: string[] = [];
	const organizations = await ReleasedOrganizations.unpack(commit, slugs);
	slugs.push(...(await readdir(organizations.path("."))).filter(isRead));
	await organizations.start();
	return organizations;
}
