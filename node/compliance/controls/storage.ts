/**
 * Checks what a data directory exposes without the passphrase: key derivation cost, file modes and plaintext.
 */
import { createReadStream, type Stats } from "node:fs";
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { costOf } from "#crypto/primitives/passphraseEncryption.ts";
import type { FactsOf } from "#src/audit/entry.ts";
import { ADMIN_TOKEN_FILE, TOKENS_FILE } from "../../api/paths.ts";
import { orIfAbsent } from "../../files.ts";
import { KEYSTORE_FILE } from "../../keystore/keystore.ts";
import { STORE_FOLDER } from "../../store/index.ts";

const GUARDED = [".", KEYSTORE_FILE, ADMIN_TOKEN_FILE, TOKENS_FILE, "store", "keys"];
const SEARCHED_BYTES = 2 ** 20;
const SEARCHED_INDEX_FILES = 8;
/** Shorter strings can occur in ciphertext by chance. */
const MIN_TEXT_BYTES = 8;

/** @param stored texts that the store is known to hold @throws where the keystore cannot be read */
export async function observeStorage(
	directory: string,
	stored: readonly string[],
): Promise<FactsOf<"observed.storage">> {
	const { memoryKiB, passes } = costOf(await readFile(join(directory, KEYSTORE_FILE)));
	const guarded = await present(directory, GUARDED);
	return {
		argon2id: { memoryKiB, passes },
		openToOthers: guarded.filter(({ stats }) => (stats.mode & 0o077) !== 0).map(({ name }) => name),
		inClear: await filesWith(
			join(directory, STORE_FOLDER),
			stored.filter(({ length }) => length >= MIN_TEXT_BYTES),
		),
	};
}

async function filesWith(store: string, texts: readonly string[]): Promise<string[]> {
	// Read only tables and write-ahead logs. Closing level's LOCK file would release this process's lock on it.
	const index = (await readdir(join(store, "index")))
		.filter((name) => /^\d+\.(ldb|log)$/.test(name))
		.sort((a, b) => Number.parseInt(b, 10) - Number.parseInt(a, 10))
		.slice(0, SEARCHED_INDEX_FILES)
		.map((name) => join("index", name));
	const found: string[] = [];
	for (const { name, stats } of await present(store, ["journal", "journal.archive", ...index])) {
		const start = Math.max(0, stats.size - SEARCHED_BYTES);
		const end = await buffer(createReadStream(join(store, name), { start, end: stats.size })).catch(
			orIfAbsent(undefined),
		);
		if (texts.some((text) => end?.includes(text))) found.push(name);
	}
	return found;
}

async function present(
	directory: string,
	names: readonly string[],
): Promise<{ name: string; stats: Stats }[]> {
	const found = [];
	for (const name of names) {
		const stats = await stat(join(directory, name)).catch(orIfAbsent(undefined));
		if (stats !== undefined) found.push({ name, stats });
	}
	return found;
}
