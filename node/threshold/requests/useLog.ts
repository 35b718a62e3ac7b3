/**
 * The log of signatures and decryptions for which this organization used its key share. Entries are written
 * before the share is used, and are visible to auditors.
 */
import { z } from "zod";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";

const loggedUseSchema = z.strictObject({
	/** ISO time of the agreement. */
	at: z.string(),
	kind: z.enum(["signature", "opening"]),
	/** The protocol's request id. */
	id: z.string(),
	asker: z.string(),
	/** The subject that was signed, or the names of the decrypted files. */
	subject: z.string(),
	/** `policy`, or the approver's actor. */
	by: z.string(),
});
const KEY_USES = defineCollection("key-uses", loggedUseSchema, "keep");

export type LoggedUse = z.infer<typeof loggedUseSchema>;

export class UseLog {
	readonly #stored: Collection<LoggedUse>;
	readonly #audit: Store["audit"];

	constructor(store: Pick<Store, "collection" | "audit">) {
		this.#audit = store.audit;
		this.#stored = store.collection(KEY_USES);
	}

	/**
	 * Persists a use before resolving. Only the first approval of a request is logged, and it also covers
	 * repeats.
	 * @param approver absent if the policy agreed. A token may be named `policy` too.
	 */
	async note(use: Omit<LoggedUse, "by">, approver?: string): Promise<void> {
		const { kind, id, asker } = use;
		if (await this.has(asker, id)) return;
		// Omit the subject, because a file name may identify a person.
		const facts = { use: kind, request: id, asker };
		await Promise.all([
			this.#audit.append({ type: "key.used", actor: approver, facts }),
			this.#stored.put(keyOf(asker, id), { ...use, by: approver ?? "policy" }),
		]);
	}

	async has(asker: PeerId, id: string): Promise<boolean> {
		return (await this.#stored.get(keyOf(asker, id))) !== undefined;
	}

	/** Lists the uses, newest first. */
	async list(): Promise<LoggedUse[]> {
		return (await this.#stored.list()).sort((a, b) => (a.at < b.at ? 1 : -1));
	}
}

function keyOf(asker: PeerId, id: string): string {
	return `${id}/${asker}`;
}
