/**
 * The working files of a PSI job: this organization's hashed keys, and the lists and secret of one exchange.
 * They let the job resume after a crash, and are deleted when it ends.
 */
import { mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { decodeCanonical, encodeCanonical, equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { MerkleTree } from "#crypto/primitives/merkle.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { EQUAL_LOGARITHMS_PROOF_BYTES } from "#crypto/proofs/equalLogarithms.ts";
import { TAG_BYTES } from "#crypto/psi/commonTags.ts";
import { POINT_BYTES } from "#crypto/psi/x25519Points.ts";
import { syncDirectory } from "#node/store/directorySync.ts";
import { replaceFile } from "#node/store/durableFiles.ts";
import {
	CHUNK_KEYS,
	type Commitment,
	type ExchangeSecrets,
	type InterruptedExchange,
} from "#protocols/psi/index.ts";
import { bytes } from "#protocols/wire.ts";
import { ChunkFile, chunkOf } from "#src/techniques/psi/lists/chunkFile.ts";
import type { TagFiles } from "#src/techniques/psi/workerTasks.ts";

const list = bytes(16);
const listedSchema = z.strictObject({
	/** Identifies the list. */
	list,
	keys: z.int().min(1),
	added: z.int().min(0),
	records: z.int().min(0),
	unreadable: z.int().min(0),
	ambiguous: z.int().min(0).optional(),
	/** The ledger's attempt number for the noise keys; absent if there was no charge. */
	attempt: z.int().min(0).optional(),
});
/** A complete list of this organization's keys. */
export type ListedHere = Omit<z.infer<typeof listedSchema>, "list">;

/** `list` identifies the list that the blinding secret was drawn for. */
const secretsSchema = z.strictObject({
	list,
	id: bytes(32),
	nonce: bytes(16),
	blind: bytes(32),
	/** The other organization's commitment. */
	theirs: z.strictObject({ key: bytes(32), root: bytes(32), chunks: z.int().min(1) }).optional(),
});

/** The chunked lists of an exchange, each with its chunk size in bytes. */
const LISTS = {
	/** Tags of the other organization's keys. */
	others: CHUNK_KEYS * TAG_BYTES,
	/** Tags of this organization's keys. */
	own: CHUNK_KEYS * TAG_BYTES,
	/** In the committed variant: this organization's blinded keys. */
	shown: CHUNK_KEYS * POINT_BYTES,
	/** In the committed variant: the answers to the other party, each followed by its proof. */
	answers: CHUNK_KEYS * POINT_BYTES + EQUAL_LOGARITHMS_PROOF_BYTES,
} as const;
type Lists = Readonly<Record<keyof typeof LISTS, ChunkFile>>;

interface Exchange {
	readonly secrets: ExchangeSecrets;
	readonly lists: Lists;
}

export class PsiFiles {
	readonly #directory: string;
	#list: Uint8Array = randomBytes(16);
	#exchange: Promise<Exchange> | undefined;
	/** In the committed variant: the Merkle tree over this organization's blinded keys. */
	tree: MerkleTree | undefined;

	constructor(directory: string) {
		this.#directory = directory;
	}

	/** The directory of the key list. */
	get keys(): string {
		return join(this.#directory, "keys");
	}

	get tagFiles(): TagFiles {
		const directory = join(this.#directory, "exchange");
		const [others, own, sorted] = ["others", "own", "sorted"].map((name) => join(directory, name));
		return { others, own, sorted, chunkKeys: CHUNK_KEYS, directory } as TagFiles;
	}

	/** Returns the exchange that a crash interrupted, if its secret matches the key list. */
	async interrupted(): Promise<{ listed: ListedHere; exchange: InterruptedExchange } | undefined> {
		const found = await readState(this.#listState, listedSchema);
		const kept = await readState(this.#exchangeState, secretsSchema);
		if (found === undefined || kept === undefined || !equalBytes(found.list, kept.list)) return undefined;
		const { list, ...listed } = found;
		const { theirs, id, nonce, blind } = kept;
		this.#list = list;
		this.#exchange = this.#openLists({ id, nonce, blind });
		const { others, own } = (await this.#exchange).lists;
		// The crash may have come between the write of a chunk and its sync.
		await others.sync();
		const { keys, attempt } = listed;
		const chunks = { others: [...others.chunks], own: [...own.chunks] };
		return { listed, exchange: { id, nonce, blind, theirs, keys, attempt, ...chunks } };
	}

	/** Creates a new key list. No earlier blinding secret is reused for it. */
	async list(make: () => Promise<ListedHere>): Promise<ListedHere> {
		const list = randomBytes(16);
		this.#list = list;
		await mkdir(this.keys, { recursive: true, mode: 0o700 });
		await rm(this.#listState, { force: true });
		const listed = await make();
		await replaceFile(this.#listState, encodeCanonical({ list, ...listed } as never));
		return listed;
	}

	/** Starts a new exchange and deletes the previous one. */
	async open(secrets: ExchangeSecrets): Promise<void> {
		const before = this.#exchange;
		const list = this.#list;
		this.#exchange = (async () => {
			await closed(before);
			const { directory } = this.tagFiles;
			await rm(directory, { recursive: true, force: true });
			await mkdir(directory, { recursive: true, mode: 0o700 });
			await replaceFile(this.#exchangeState, encodeCanonical({ list, ...secrets }));
			return this.#openLists(secrets);
		})();
		await this.#exchange;
	}

	/** Stores the other organization's commitment, so that it cannot change after a crash. */
	async trust(theirs: Commitment): Promise<void> {
		const { secrets } = await this.exchange;
		await replaceFile(
			this.#exchangeState,
			encodeCanonical({ list: this.#list, ...secrets, theirs } as never),
		);
	}

	/** The current exchange. */
	get exchange(): Promise<Exchange> {
		return this.#exchange as Promise<Exchange>;
	}

	/**
	 * Reads a chunk of the tags that are returned to the other organization.
	 * @param inOrder whether to use sorted order, which hides the keys' positions
	 */
	async returned(chunk: number, inOrder: boolean): Promise<Uint8Array> {
		const { others } = (await this.exchange).lists;
		return present(
			inOrder ? await chunkOf(this.tagFiles.sorted, chunk, LISTS.others) : await others.read(chunk),
		);
	}

	close(): Promise<void> {
		return closed(this.#exchange);
	}

	async #openLists(secrets: ExchangeSecrets): Promise<Exchange> {
		const { directory } = this.tagFiles;
		const lists = Object.entries(LISTS).map(
			async ([name, bytes]) => [name, await ChunkFile.open(join(directory, name), bytes)] as const,
		);
		const opened = Object.fromEntries(await Promise.all(lists)) as Lists;
		await syncDirectory(directory);
		return { secrets, lists: opened };
	}

	get #listState(): string {
		return join(this.keys, "state");
	}

	get #exchangeState(): string {
		return join(this.tagFiles.directory, "state");
	}
}

/** @throws AlthingError `psi.lost_chunk` */
export function present(chunk: Uint8Array | undefined): Uint8Array {
	if (chunk !== undefined) return chunk;
	throw new AlthingError(
		"psi.lost_chunk",
		"A working file of this PSI job is damaged. Submit the job again.",
	);
}

async function closed(exchange: Promise<Exchange> | undefined): Promise<void> {
	const lists = await exchange?.then(
		(opened) => Object.values(opened.lists),
		() => [],
	);
	await Promise.all((lists ?? []).map((list) => list.close()));
}

/** @returns undefined if the state is missing or unreadable, so that the exchange restarts */
async function readState<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
	try {
		return schema.parse(decodeCanonical(await readFile(path)));
	} catch {
		return undefined;
	}
}
