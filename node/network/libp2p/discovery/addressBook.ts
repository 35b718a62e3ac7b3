/** Persists peer addresses across restarts in `peerstore/`. */

import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { LevelDatastore } from "datastore-level";
import { Level } from "level";
import { AlthingError } from "#crypto/error.ts";
import { isDiskFull } from "#node/api/diskFull.ts";
import { RESTART_THE_NODE } from "#node/api/restartText.ts";
import { defineDataFile } from "#node/api/restoreRules.ts";
import { levelFailure } from "#node/store/levelFailure.ts";
import type { NetworkLog } from "../options.ts";

const FOLDER = defineDataFile("peerstore", "discard");

/**
 * Opens or creates the address book. A damaged one is reset, since peers announce their addresses again.
 * @returns undefined if the disk is full
 * @throws AlthingError `network.store_locked`, `network.store_unreadable`
 */
export async function openAddressBook(
	dataDirectory: string,
	log: NetworkLog,
): Promise<LevelDatastore | undefined> {
	const path = join(dataDirectory, FOLDER);
	try {
		return await open(path);
	} catch (cause) {
		if (isDiskFull(cause)) {
			log.warn({ path }, "the disk is full, so the address book stays in memory until the next start");
			return undefined;
		}
		const { kind, reason } = levelFailure(cause);
		if (kind === "locked") {
			throw new AlthingError(
				"network.store_locked",
				`The address book in ${path} is open in another process; is another daemon running on this data directory?`,
				{ path },
				{ cause },
			);
		}
		if (kind === "disk") {
			throw new AlthingError(
				"network.store_unreadable",
				`Cannot use the address book in ${path}: ${reason}. Check the disk, its free space and its permissions, then ${RESTART_THE_NODE}.`,
				{ path },
				{ cause },
			);
		}
		log.warn({ path, reason }, "the address book was damaged and has been reset");
		await rm(path, { recursive: true });
		return await open(path);
	}
}

async function open(path: string): Promise<LevelDatastore> {
	await mkdir(path, { recursive: true, mode: 0o700 });
	const database = new Level<string, Uint8Array>(path, { keyEncoding: "utf8", valueEncoding: "view" });
	// Open the database here, because the datastore would hide the cause of a failure.
	await database.open({ compression: false });
	return new LevelDatastore(database);
}
