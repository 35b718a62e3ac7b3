/**
 * Collects the federation's signatures on every charter version and every released model. Members take turns
 * requesting a missing signature, and all of them store the result.
 */

import { z } from "zod";
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { publicKey } from "#crypto/threshold/keyset.ts";
import type { Charter, CharterChain } from "#protocols/federation/index.ts";
import { isLarge } from "#protocols/federation/index.ts";
import type { CurrentKey, HeldRequest, Verdict } from "#protocols/threshold/requests/index.ts";
import type { Logger } from "../../logging/logger.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";
import {
	charterStatement,
	modelStatement,
	type ReleasedModel,
	type StatementSubject,
	subjectKey,
	subjectOf,
} from "./released/statements.ts";
import type { RequestDriver } from "./requestDriver.ts";
import type { UseLog } from "./useLog.ts";

const signedStatementSchema = z.strictObject({
	statement: z.string(),
	/** 64 bytes, hex. */
	signature: z.string().regex(/^[0-9a-f]{128}$/),
	/** The Ed25519 verification key, in hex. */
	publicKey: z.string().regex(/^[0-9a-f]{64}$/),
});
const SIGNATURES = defineCollection("federation-signatures", signedStatementSchema, {
	subject: "Charter signatures",
	advice: "The node collects them again once it has joined. Models keep their signatures.",
	// It may join another federation, whose versions have the same numbers.
	keepAs: (signed) => (subjectOf(signed.statement)?.kind === "model" ? signed : undefined),
});

export type SignedStatement = z.infer<typeof signedStatementSchema>;

/** Whether a stored value is a signature on a charter version, whose number the next federation would use again. */
export function isCharterSignature({ collection, value }: { collection: string; value: unknown }): boolean {
	const signed = collection === SIGNATURES.name ? signedStatementSchema.safeParse(value).data : undefined;
	return signed !== undefined && subjectOf(signed.statement)?.kind === "charter";
}

/** Also works while this node is not a member. */
export function storedSignature(
	store: Pick<Store, "collection">,
	subject: StatementSubject,
): Promise<SignedStatement | undefined> {
	return store.collection(SIGNATURES).get(subjectKey(subject));
}

export interface SignaturesOptions {
	readonly self: PeerId;
	readonly chain: () => CharterChain;
	readonly key: () => CurrentKey | undefined;
	/** Returns a job's model once its last round has finished on this node. */
	readonly released: (jobId: string) => Promise<ReleasedModel | undefined>;
	/** Jobs whose models are released. */
	readonly releasedJobs: (isWanted: (jobId: string) => boolean) => Promise<readonly string[]>;
	readonly store: Pick<Store, "collection">;
	readonly uses: UseLog;
	readonly log: Logger;
	readonly nowMs: () => number;
	readonly onSigned: (subject: StatementSubject, signed: SignedStatement) => void;
}

/** The delay before the first member in line asks, and the extra delay for each later one. */
const FIRST_MS = 500;
const TURN_MS = 3_000;
const LOOK_MS = 500;
/** How long a request waits for members to catch up. Retries back off exponentially. */
const PATIENCE_MS = 60_000;
const LONGEST_PAUSE_MS = 3_600_000;
const AT_ONCE = 4;

interface Missing {
	readonly subject: StatementSubject;
	dueMs: number;
	pauseMs: number;
	isAsked: boolean;
}

export class FederationSignatures {
	readonly #options: SignaturesOptions;
	readonly #stored: Collection<SignedStatement>;
	readonly #missing = new Map<string, Missing>();
	readonly #stopping = new AbortController();
	#driver: RequestDriver | undefined;
	#timer: NodeJS.Timeout | undefined;

	constructor(options: SignaturesOptions) {
		this.#options = options;
		this.#stored = options.store.collection(SIGNATURES);
	}

	/** Finds the statements that are still unsigned, and starts requesting their signatures. */
	async start(driver: RequestDriver): Promise<void> {
		this.#driver = driver;
		const signed = new Set<string>();
		for await (const key of this.#stored.keys()) signed.add(key);
		const versions = this.#options.chain().links.map(({ charter }) => charter.version);
		const jobs = await this.#options.releasedJobs(
			(jobId) => !signed.has(subjectKey({ kind: "model", jobId })),
		);
		const subjects: StatementSubject[] = [
			...versions.map((version) => ({ kind: "charter", version }) as const),
			...jobs.map((jobId) => ({ kind: "model", jobId }) as const),
		];
		for (const subject of subjects) if (!signed.has(subjectKey(subject))) this.#want(subject);
		this.#lookLater();
	}

	stop(): void {
		clearTimeout(this.#timer);
		this.#stopping.abort(new Error("the node is stopping"));
	}

	/** Requests a signature for a new charter version. */
	charterChanged(version: number): void {
		this.#want({ kind: "charter", version });
	}

	/** Requests a signature for a job's model after its last round. */
	modelReleased(jobId: string): void {
		this.#want({ kind: "model", jobId });
	}

	/** Allows a signature only on a statement that this node can reproduce exactly. */
	async judge({ asker, id, use }: HeldRequest): Promise<Verdict> {
		if (use.kind !== "signature") return refusal("threshold.unknown_use", "this is not a signature request");
		const statement = new TextDecoder().decode(use.statement);
		const subject = subjectOf(statement);
		if (subject === undefined)
			return refusal(
				"threshold.unknown_statement",
				"this node signs only charter versions and released models",
			);
		const own = await this.#statementOf(subject);
		if (own === undefined) return { kind: "later" };
		if (own !== statement)
			return refusal(
				"threshold.other_statement",
				`the statement differs from this node's record of ${nameOf(subject)}`,
			);
		const known = await this.#stored.get(subjectKey(subject));
		// The asker verifies with the current key, and would blame this node for a signature under an earlier one.
		const keyset = this.#options.key()?.keyset;
		if (
			known?.statement === statement &&
			known.publicKey === (keyset && toHex(publicKey(keyset, "signing")))
		) {
			this.#driver?.tell([asker], use.statement, fromHex(known.signature));
			if (asker !== this.#options.self) return { kind: "later" };
		}
		await this.#options.uses.note({
			at: new Date().toISOString(),
			kind: "signature",
			id,
			asker,
			subject: nameOf(subject),
		});
		return { kind: "allow" };
	}

	/** Stores a verified signature. Given two under the current key, every node keeps the same one. */
	async keep(statementBytes: Uint8Array, signature: Uint8Array): Promise<void> {
		const statement = new TextDecoder().decode(statementBytes);
		const subject = subjectOf(statement);
		const keyset = this.#options.key()?.keyset;
		if (subject === undefined || keyset === undefined) return;
		// An earlier release may have exported the same model differently, and had those bytes signed.
		const own = await this.#statementOf(subject);
		if (own !== undefined && own !== statement) return;
		const key = subjectKey(subject);
		this.#missing.delete(key);
		const signed = {
			statement,
			signature: toHex(signature),
			publicKey: toHex(publicKey(keyset, "signing")),
		};
		const known = await this.#stored.get(key);
		const isRival = known?.statement === statement && known.publicKey === signed.publicKey;
		if (isRival && known.signature <= signed.signature) return;
		await this.#stored.put(key, signed);
		if (known === undefined) this.#options.onSigned(subject, signed);
	}

	#want(subject: StatementSubject): void {
		if (isLarge(this.#options.chain().head.rules)) return;
		const key = subjectKey(subject);
		if (this.#missing.has(key)) return;
		const dueMs = this.#options.nowMs() + FIRST_MS + TURN_MS * this.#turnOf(key);
		this.#missing.set(key, { subject, dueMs, pauseMs: PATIENCE_MS, isAsked: false });
		this.#lookLater();
	}

	/** Schedules the next check, as long as a signature is missing. */
	#lookLater(): void {
		if (this.#driver === undefined || this.#missing.size === 0 || this.#stopping.signal.aborted) return;
		this.#timer ??= setTimeout(() => {
			this.#timer = undefined;
			this.#look();
			this.#lookLater();
		}, LOOK_MS);
	}

	/** Returns this node's position in a member order that differs for each statement. */
	#turnOf(key: string): number {
		const { self, chain } = this.#options;
		const place = (peer: PeerId) => toHex(hashFields("althing/signature-turn/1", key, peer));
		const own = place(self);
		return chain().head.members.filter(({ peer }) => place(peer) < own).length;
	}

	#look(): void {
		if (this.#options.key() === undefined) return;
		const now = this.#options.nowMs();
		let room = AT_ONCE - [...this.#missing.values()].filter(({ isAsked }) => isAsked).length;
		for (const [key, missing] of this.#missing) {
			if (room <= 0) return;
			if (missing.isAsked || missing.dueMs > now) continue;
			room -= 1;
			missing.isAsked = true;
			void this.#ask(key, missing);
		}
	}

	async #ask(key: string, missing: Missing): Promise<void> {
		const { log, chain, nowMs } = this.#options;
		try {
			const text = await this.#statementOf(missing.subject);
			const isSigned = (await this.#stored.get(key))?.statement === text;
			if (text === undefined || isSigned || this.#driver === undefined) {
				this.#missing.delete(key);
				return;
			}
			const statement = new TextEncoder().encode(text);
			const signal = AbortSignal.any([this.#stopping.signal, AbortSignal.timeout(PATIENCE_MS)]);
			const signature = await this.#driver.ask({ kind: "signature", statement }, signal);
			const members = chain().head.members.map(({ peer }) => peer);
			this.#driver.tell(members, statement, signature);
		} catch (error) {
			if (this.#stopping.signal.aborted) return;
			log.debug({ err: error, subject: key }, "the federation has not signed yet");
			missing.pauseMs = Math.min(LONGEST_PAUSE_MS, 2 * missing.pauseMs);
			missing.dueMs = nowMs() + missing.pauseMs;
		} finally {
			missing.isAsked = false;
		}
	}

	/** Returns the statement that this node would sign, or undefined if it does not know the subject yet. */
	async #statementOf(subject: StatementSubject): Promise<string | undefined> {
		const chain = this.#options.chain();
		const { federationId, head } = chain;
		if (subject.kind === "charter") {
			const charter: Charter | undefined = chain.at(subject.version);
			return charter && charterStatement(federationId, charter);
		}
		const model = await this.#options.released(subject.jobId);
		return model && modelStatement(federationId, head.federation, model);
	}
}

export function nameOf(subject: StatementSubject): string {
	return subject.kind === "charter"
		? `version ${subject.version} of the charter`
		: `the model of job ${subject.jobId.slice(0, 12)}`;
}

function refusal(code: string, reason: string): Verdict {
	return { kind: "refuse", code, reason };
}
