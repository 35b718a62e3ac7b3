/**
 * Keeps a check's working state in the store's index, so that a restart continues where the check stopped. The state is
 * encrypted and authenticated like every value. It is read back whole or not at all, and only by the code that wrote it:
 * a check without its state starts again from the first record.
 */
import { promisify } from "node:util";
import { deserialize, serialize } from "node:v8";
import zlib from "node:zlib";
import { z } from "zod";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import { defineCollection } from "../store/collection.ts";
import type { Collection, Store } from "../store/index.ts";
import { VERSION } from "../version.ts";

/** Well below the size limit of a stored value. */
const PIECE_BYTES = 2 ** 22;

const pieceSchema = z.strictObject({
	writer: z.string(),
	/** Of all pieces together, which exposes a write that a crash interrupted. */
	sha256: z.string(),
	pieces: z.int().min(1),
	bytes: z.custom<Uint8Array>((value) => value instanceof Uint8Array),
});
const CHECK_STATES = defineCollection("check-states", pieceSchema, "discard", "index");

export class StoredCache<State> {
	readonly #pieces: Collection<z.infer<typeof pieceSchema>>;
	readonly #name: string;
	readonly #writer: string;

	/** @param format increment it whenever the state's shape or meaning changes, as a checkout may run between releases */
	constructor(store: Pick<Store, "collection" | "journal">, name: string, format: number) {
		this.#pieces = store.collection(CHECK_STATES);
		this.#name = name;
		this.#writer = `${VERSION}, format ${format}, Node ${process.version}, journal ${store.journal.id}`;
	}

	async read(): Promise<State | undefined> {
		const first = await this.#pieces.get(`${this.#name}/0`);
		if (first?.writer !== this.#writer) return undefined;

		const pieces = [first.bytes];
		for (let i = 1; i < first.pieces; i++)
			pieces.push((await this.#pieces.get(`${this.#name}/${i}`))?.bytes ?? new Uint8Array());
		const bytes = Buffer.concat(pieces);
		if (toHex(sha256(bytes)) !== first.sha256) return undefined;

		return deserialize(await promisify(zlib.zstdDecompress)(bytes));
	}

	/** @param state must be structured-cloneable. It is copied before this method returns. */
	async write(state: State): Promise<void> {
		const bytes = await promisify(zlib.zstdCompress)(serialize(state));
		const pieces = Math.ceil(bytes.length / PIECE_BYTES);
		const whole = { writer: this.#writer, sha256: toHex(sha256(bytes)), pieces };

		for (let i = 0; i < pieces; i++) {
			const piece = new Uint8Array(bytes.subarray(i * PIECE_BYTES, (i + 1) * PIECE_BYTES));
			await this.#pieces.put(`${this.#name}/${i}`, { ...whole, bytes: piece });
		}
	}

	forget(): Promise<void> {
		return this.#pieces.delete(`${this.#name}/0`);
	}
}
