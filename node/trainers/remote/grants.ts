/**
 * The tokens with which trainers attach from other machines: at most one for each trainer. A token is 256 random bits,
 * and only its SHA-256 is stored. A trainer with a token may hold only the token's dataset, so all that its process can
 * ask for or be asked is about that dataset.
 */
import { z } from "zod";
import { equalBytes, fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { actorOf, type Caller } from "../../api/call.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";

const TOKEN_PREFIX = "althing-trainer_";
const DAY_MS = 86_400_000;

const grantSchema = z.strictObject({
	trainer: z.string(),
	dataset: z.string(),
	tokenId: z.string(),
	sha256: z.string(),
	createdAt: z.string(),
	expiresAt: z.string(),
});
export type Grant = z.infer<typeof grantSchema>;
/** A restored node has no trainers, and must not bring back a revoked token. */
const GRANTS = defineCollection("trainer-grants", grantSchema, "discard");

export type GrantStore = Pick<Store, "collection" | "audit">;

export class Grants {
	readonly #store: GrantStore;
	readonly #collection: Collection<Grant>;
	readonly #known = new Map<string, Grant>();

	private constructor(store: GrantStore) {
		this.#store = store;
		this.#collection = store.collection(GRANTS);
	}

	static async open(store: GrantStore): Promise<Grants> {
		const grants = new Grants(store);
		for (const grant of await grants.#collection.list()) grants.#known.set(grant.trainer, grant);
		return grants;
	}

	all(): Grant[] {
		return [...this.#known.values()];
	}

	/** Returns a trainer's grant, even if it has expired. */
	get(trainer: string): Grant | undefined {
		return this.#known.get(trainer);
	}

	/** Issues a token to a trainer that has none. @returns the secret, which cannot be retrieved later */
	async create(trainer: string, dataset: string, expiresInDays: number, caller: Caller): Promise<string> {
		const token = `${TOKEN_PREFIX}${toHex(randomBytes(32))}`;
		const nowMs = Date.now();
		const expiresAt = new Date(nowMs + expiresInDays * DAY_MS).toISOString();
		const facts = { trainer, dataset, tokenId: toHex(randomBytes(8)), expiresAt };
		const grant = {
			...facts,
			sha256: toHex(sha256(Buffer.from(token))),
			createdAt: new Date(nowMs).toISOString(),
		};
		await this.#store.audit.append({ type: "trainer.granted", actor: actorOf(caller), facts });
		await this.#collection.put(trainer, grant);
		this.#known.set(trainer, grant);
		return token;
	}

	async revoke({ trainer, tokenId }: Grant, caller: Caller | undefined): Promise<void> {
		const actor = caller && actorOf(caller);
		await this.#store.audit.append({ type: "trainer.revoked", actor, facts: { trainer, tokenId } });
		await this.#collection.delete(trainer);
		this.#known.delete(trainer);
	}

	/** Returns the grant behind a token, or the reason that it is refused. The comparison is constant-time. */
	authenticate(trainer: string, token: string): Grant | "unknown" | "expired" {
		const [grant, hash] = [this.#known.get(trainer), sha256(Buffer.from(token))];
		if (grant === undefined || !equalBytes(fromHex(grant.sha256), hash)) return "unknown";
		return hasExpired(grant) ? "expired" : grant;
	}

	/** @throws AlthingError `trainer.other_dataset` if the trainer's token is for another dataset */
	requireDataset(trainer: string, dataset: string): void {
		const granted = this.#known.get(trainer)?.dataset;
		if (granted !== undefined && granted !== dataset) throw otherDataset(trainer, granted, dataset);
	}
}

export function hasExpired({ expiresAt }: Pick<Grant, "expiresAt">): boolean {
	return Date.parse(expiresAt) <= Date.now();
}

export function otherDataset(trainer: string, granted: string, other: string): AlthingError {
	return new AlthingError(
		"trainer.other_dataset",
		`Credentials for dataset ${granted} must not give access to dataset ${other}, so trainer ${trainer} cannot hold both datasets. Remove one dataset, or add the code again under a different trainer name.`,
		{ trainer },
	);
}
