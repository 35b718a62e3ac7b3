/** The versions of code that came with jobs. Approved ones are stored; the others wait in memory, a few per member. */

import { z } from "zod";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import type { JobCode } from "../../src/jobs/traits.ts";
import { actorOf, type Caller } from "../api/call.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import { defineCollection } from "../store/collection.ts";
import type { Collection, Store } from "../store/index.ts";
import { type Bundle, decodeBundle, encodeBundle } from "./bundle.ts";

export const MAX_WAITING_PER_MEMBER = 8;

const approvedSchema = z.strictObject({
	name: z.string(),
	/** In the order of approval. */
	versions: z.array(z.strictObject({ code: z.string(), blob: z.string(), approvedAt: z.string() })),
});
type Approved = z.infer<typeof approvedSchema>;
const BUNDLES = defineCollection("bundles", approvedSchema, {
	subject: "Approved code",
	advice: "Code that comes with a job must be approved again.",
});

/** A version that awaits a person. */
export interface WaitingVersion {
	/** Random, because a submitter could give two versions hashes that begin alike. */
	readonly id: string;
	readonly name: string;
	readonly bundle: Bundle;
	readonly submitter: PeerId;
	readonly askedAt: string;
	/** Whether it is a request of its own in the inbox, because no job's approval can include it. */
	isListed: boolean;
}

export type VersionStore = Pick<Store, "collection" | "blobs" | "audit">;

/** Returns the hashes of the blobs that hold approved code. */
export async function approvedBlobs(store: Pick<Store, "collection">): Promise<string[]> {
	const bundles = await store.collection(BUNDLES).list();
	return bundles.flatMap(({ versions }) => versions.map(({ blob }) => blob));
}

export class BundleVersions {
	readonly #store: VersionStore;
	readonly #collection: Collection<Approved>;
	readonly #approved = new Map<string, Approved["versions"]>();
	/** Oldest first. */
	#waiting: WaitingVersion[] = [];
	readonly #inTurn = oneAtATime();

	private constructor(store: VersionStore) {
		this.#store = store;
		this.#collection = store.collection(BUNDLES);
	}

	static async open(store: VersionStore): Promise<BundleVersions> {
		const opened = new BundleVersions(store);
		for (const { name, versions } of await opened.#collection.list()) opened.#approved.set(name, versions);
		return opened;
	}

	/** The trainers that have an approved version. */
	names(): string[] {
		return [...this.#approved.keys()];
	}

	latest(name: string): Approved["versions"][number] | undefined {
		return this.#approved.get(name)?.at(-1);
	}

	isApproved(version: JobCode): boolean {
		return this.#blobOf(version) !== undefined;
	}

	/** Returns an approved version's files, or undefined if it is not approved or the store has lost them. */
	async approved(version: JobCode): Promise<Bundle | undefined> {
		const blob = this.#blobOf(version);
		const bytes = blob === undefined ? undefined : await this.#store.blobs.get(blob);
		return bytes && decodeBundle(bytes, version.code);
	}

	listed(): WaitingVersion[] {
		return this.#waiting.filter(({ isListed }) => isListed);
	}

	waiting({ name, code }: JobCode): WaitingVersion | undefined {
		return this.#waiting.find((one) => one.name === name && one.bundle.code === code);
	}

	/** Keeps a version for review. At the limit, it replaces the same member's oldest, which its job can fetch again. */
	keep(name: string, bundle: Bundle, submitter: PeerId): WaitingVersion {
		const known = this.waiting({ name, code: bundle.code });
		if (known !== undefined) return known;

		const own = this.#waiting.filter((one) => one.submitter === submitter);
		if (own.length >= MAX_WAITING_PER_MEMBER) this.#drop(own[0]!);
		const [id, askedAt] = [toHex(randomBytes(16)), new Date().toISOString()];
		const version = { id, name, bundle, submitter, askedAt, isListed: false };
		this.#waiting.push(version);
		return version;
	}

	/**
	 * Records a person's approval, in the audit log first.
	 * @param request the start of a waiting version's id
	 * @throws AlthingError `inbox.not_found`
	 */
	approve(request: string, caller: Caller): Promise<JobCode> {
		return this.#inTurn(async () => {
			const waiting = this.#find(request);
			const { name, bundle, submitter } = waiting;
			const { code } = bundle;
			const blob = await this.#store.blobs.put(encodeBundle(bundle));

			const previous = this.latest(name)?.code;
			const facts = { trainer: name, hash: code, previous, submitter, role: caller.role };
			await this.#store.audit.append({ type: "code.approved", actor: actorOf(caller), facts });

			const others = (this.#approved.get(name) ?? []).filter((one) => one.code !== code);
			const versions = [...others, { code, blob, approvedAt: new Date().toISOString() }];
			await this.#collection.put(name, { name, versions });
			this.#approved.set(name, versions);
			this.#drop(waiting);
			return { name, code };
		});
	}

	/** @throws AlthingError `inbox.not_found` */
	reject(request: string, caller: Caller): Promise<JobCode> {
		return this.#inTurn(async () => {
			const waiting = this.#find(request);
			const { name, bundle, submitter } = waiting;
			const facts = { trainer: name, hash: bundle.code, submitter, role: caller.role };
			await this.#store.audit.append({ type: "code.refused", actor: actorOf(caller), facts });
			this.#drop(waiting);
			return { name, code: bundle.code };
		});
	}

	/** Withdraws the approval of all of a trainer's versions, and deletes their files. */
	revoke(name: string, caller: Caller | undefined): Promise<void> {
		return this.#inTurn(async () => {
			const versions = this.#approved.get(name) ?? [];
			await this.#collection.delete(name);
			this.#approved.delete(name);
			await this.#store.audit.append({
				type: "code.revoked",
				actor: actorOf(caller),
				facts: { trainer: name },
			});

			const needed = new Set([...this.#approved.values()].flat().map(({ blob }) => blob));
			for (const { blob } of versions) if (!needed.has(blob)) await this.#store.blobs.delete(blob);
		});
	}

	#blobOf({ name, code }: JobCode): string | undefined {
		return this.#approved.get(name)?.find((one) => one.code === code)?.blob;
	}

	#find(request: string): WaitingVersion {
		const [found, another] = this.#waiting.filter(({ id }) => id.startsWith(request));
		if (found !== undefined && another === undefined) return found;
		const message = `no code waits for approval as request ${request}; \`althing inbox\` lists the current requests`;
		throw new AlthingError("inbox.not_found", message, { request });
	}

	#drop(version: WaitingVersion): void {
		this.#waiting = this.#waiting.filter((one) => one !== version);
	}
}
