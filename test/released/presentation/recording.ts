/** The files that hold what a release showed of each released store. */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync } from "node:zlib";
import { RELEASED_COMMITS, UNPACKED_AT } from "../commits.ts";
import { ReleasedOrganizations } from "../organizations.ts";
import { isRead, type Readings } from "./collect.ts";

/** The folders in test/released that hold a store, and the time at which its daemons start. */
const STARTED_AT: Readonly<Record<string, string>> = {
	...UNPACKED_AT,
	"e17b3432/rareGaps": "2027-01-08T21:00:00Z",
};

export const STORES = [...new Set([...RELEASED_COMMITS, ...Object.keys(STARTED_AT)])];

export interface Recording {
	/** The version whose code made the recording. */
	readonly version: string;
	readonly readings: Readings;
	/** A compliance report and the files that verify it, in base64 by name. */
	readonly evidence?: Readonly<Record<string, string>>;
}

function locate(store: string, file = "presentation.json.br"): string {
	return join(import.meta.dirname, "..", store, file);
}

export function readRecording(store: string): Recording {
	return JSON.parse(brotliDecompressSync(readFileSync(locate(store))).toString());
}

export function writeRecording(store: string, recording: Recording): void {
	writeFileSync(locate(store), brotliCompressSync(JSON.stringify(recording)));
}

/** Starts the organizations whose readings are recorded, each alone. */
export async function openStore(store: string): Promise<ReleasedOrganizations> {
	const archive = locate(store, "organizations.tar.gz");
	const paths = execFileSync("tar", ["-tzf", archive], { encoding: "utf8" }).split("\n");
	const slugs = [...new Set(paths.map((path) => path.split("/")[0]!))].filter(isRead);

	const organizations = await ReleasedOrganizations.unpackArchive(archive, STARTED_AT[store]!, slugs);
	await organizations.start();
	return organizations;
}
