/**
 * The store's format version. It is recorded in the journal, so that a migration and its version change are
 * atomic and a copied or missing file cannot misstate it. A journal without this record has version 1.
 * `version.json` repeats the number in plaintext for releases that cannot read the journal.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { defineRecordKind } from "../api/restoreRules.ts";
import { replaceFile } from "./durableFiles.ts";
import type { Journal } from "./journal.ts";

/** The journal kind of the record that holds the store's version. */
export const VERSION_KIND = defineRecordKind("store-version", "keep");
const VERSION_FILE = "version.json";

const version = z.int().min(1);
const recordSchema = z.strictObject({ version });
const fileSchema = z.strictObject({ format: z.literal("althing-store"), version });

export function encodeVersion(of: number): Uint8Array {
	return encodeCanonical({ version: of });
}

/** The version of everything in the store of this journal. */
export async function versionIn(journal: Journal): Promise<number> {
	const { records } = await journal.state(VERSION_KIND);
	const last = records.get(VERSION_KIND)?.at(-1);
	return last === undefined ? 1 : recordSchema.parse(decodeCanonical(last)).version;
}

/** Returns the version in `version.json`, or undefined if the file is missing or damaged. */
export async function statedVersion(directory: string): Promise<number | undefined> {
	try {
		return fileSchema.parse(JSON.parse(await readFile(join(directory, VERSION_FILE), "utf8"))).version;
	} catch {
		return undefined;
	}
}

export async function stateVersion(directory: string, of: number): Promise<void> {
	await replaceFile(
		join(directory, VERSION_FILE),
		`${JSON.stringify({ format: "althing-store", version: of })}\n`,
	);
}

/** @throws AlthingError `store.newer_version`, before anything is changed */
export function refuseNewer(directory: string, found: number, supported: number): void {
	if (found <= supported) return;
	throw new AlthingError(
		"store.newer_version",
		`The store in ${directory} has version ${found}, but this release supports versions up to ${supported}. Start it with the newer release that wrote it.`,
		{ directory, found, supported },
	);
}
