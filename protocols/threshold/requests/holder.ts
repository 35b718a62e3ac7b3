/** The holder's side of a key request. It answers only requests that its organization has allowed. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import { openingShare } from "#crypto/threshold/encryption.ts";
import type { KeyShare, Keyset } from "#crypto/threshold/keyset.ts";
import { SigningNonces, signatureShare } from "#crypto/threshold/signing.ts";
import { valueShare } from "#crypto/threshold/uniqueValue.ts";
import type { RandomBytes } from "../../contract.ts";
import { type Question, signAnswer } from "./answers.ts";
import type { Answer, KeyRequestMessage, MessageOf } from "./messages.ts";
import type { RequestEffects } from "./outputs.ts";
import { type KeyUse, useIdOf } from "./uses.ts";

/** An organization's decision on a request. */
export type Verdict =
	| { readonly kind: "allow" }
	| { readonly kind: "refuse"; readonly code: string; readonly reason: string }
	/** An operator must decide. */
	| { readonly kind: "ask" }
	/** Deferred: this node may know more when the request is repeated. */
	| { readonly kind: "later" };

/** A member's request, as stored by a holder. */
export interface HeldRequest {
	readonly asker: PeerId;
	/** The request id, in hex. */
	readonly id: string;
	readonly use: KeyUse;
}

interface Held extends HeldRequest {
	verdict: Verdict["kind"] | "judging";
	refusal?: { readonly code: string; readonly reason: string };
	attempt: number;
	/** The unused signing nonces of the current attempt. */
	nonces?: SigningNonces | undefined;
	/** The signature share, which is resent if the request is repeated. */
	signed?: KeyRequestMessage | undefined;
}

/** The number of cached beacon shares. All members request the same ones, about one per running job. */
const KEPT_ANSWERS = 256;
/** The maximum number of stored requests per member. The oldest is evicted first. */
const MAX_HELD = 64;

export class Holder {
	readonly #self: SigningKey;
	readonly #random: RandomBytes;
	readonly #held = new Map<string, Held>();
	/** Cached beacon shares, by request id. */
	readonly #values = new Map<string, KeyRequestMessage>();
	#key: { readonly keyset: Keyset; readonly share: KeyShare } | undefined;

	constructor(self: SigningKey, random: RandomBytes) {
		this.#self = self;
		this.#random = random;
	}

	/** Switches to a new epoch, and discards the nonces drawn for the old share. */
	setKey(key: { readonly keyset: Keyset; readonly share: KeyShare } | undefined): void {
		this.#key = key;
		this.#values.clear();
		for (const held of this.#held.values()) {
			held.nonces = undefined;
			held.signed = undefined;
		}
	}

	/** Returns the requests that await an operator, oldest first. */
	waiting(): HeldRequest[] {
		return [...this.#held.values()].filter(({ verdict }) => verdict === "ask");
	}

	ask(out: RequestEffects, asker: PeerId, { epoch, attempt, use }: MessageOf<"ask">): void {
		// The requester will retry once both nodes have the same epoch.
		if (this.#key === undefined || epoch !== this.#key.keyset.epoch) return;
		const id = toHex(useIdOf(use));
		const key = `${asker}/${id}`;
		const known = this.#held.get(key);
		if (known !== undefined && known.verdict !== "later") {
			if (attempt > known.attempt) {
				known.attempt = attempt;
				known.nonces = undefined;
				known.signed = undefined;
			}
			this.#respond(out, known);
			return;
		}
		this.#makeRoom(asker);
		this.#held.set(key, { asker, id, use, attempt, verdict: "judging" });
		out.output({ kind: "asked", asker, id, use });
	}

	/** Reevaluates deferred requests, so that their requesters need not retry. */
	reconsider(out: RequestEffects, id: string): void {
		for (const held of this.#held.values()) {
			if (held.id !== id || held.verdict !== "later") continue;
			held.verdict = "judging";
			out.output({ kind: "asked", asker: held.asker, id, use: held.use });
		}
	}

	/** Applies the organization's verdict. An approval cannot be revoked. */
	judge(out: RequestEffects, asker: PeerId, id: string, verdict: Verdict): void {
		const held = this.#held.get(`${asker}/${id}`);
		if (held === undefined || held.verdict === "allow") return;
		held.verdict = verdict.kind;
		if (verdict.kind === "refuse") held.refusal = { code: verdict.code, reason: verdict.reason };
		this.#respond(out, held);
	}

	sign(out: RequestEffects, asker: PeerId, { id, attempt, commitments }: MessageOf<"sign">): void {
		const held = this.#held.get(`${asker}/${toHex(id)}`);
		if (held === undefined || held.attempt !== attempt) return;
		const { use, nonces, signed } = held;
		if (signed !== undefined) out.send(asker, signed);
		if (nonces === undefined || this.#key === undefined || use.kind !== "signature") return;
		held.nonces = undefined;
		const { keyset, share } = this.#key;
		try {
			const part = signatureShare({ keyset, commitments, message: use.statement }, share, nonces);
			held.signed = this.#answerTo(held, { keyset, use, commitments }, { kind: "signature", share: part });
			out.send(asker, held.signed);
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			out.fault({ peer: asker, code: error.code, message: error.message, proof: false });
		}
	}

	/**
	 * Drops a withdrawn request.
	 * @returns whether it was awaiting an operator
	 */
	withdraw(asker: PeerId, id: string): boolean {
		const key = `${asker}/${id}`;
		const wasWaiting = this.#held.get(key)?.verdict === "ask";
		this.#held.delete(key);
		return wasWaiting;
	}

	/** Drops this request for all requesters. */
	withdrawAll(id: string): void {
		for (const [key, held] of this.#held) if (held.id === id) this.#held.delete(key);
	}

	#respond(out: RequestEffects, held: Held): void {
		const { asker, use, refusal } = held;
		const id = useIdOf(use);
		if (held.verdict === "ask") out.send(asker, { kind: "waiting", id });
		if (held.verdict === "refuse" && refusal !== undefined)
			out.send(asker, { kind: "refusal", id, code: refusal.code, reason: refusal.reason.slice(0, 512) });
		if (held.verdict !== "allow" || this.#key === undefined) return;
		const { keyset, share } = this.#key;
		if (use.kind === "signature") {
			held.nonces ??= new SigningNonces(share, this.#random);
			const { commitment } = held.nonces;
			out.send(asker, { kind: "commitment", id, attempt: held.attempt, commitment });
			return;
		}
		try {
			const known = this.#values.get(held.id);
			const answer = known ?? this.#multiplied(held, keyset, share);
			if (use.kind === "value") {
				if (this.#values.size >= KEPT_ANSWERS) this.#values.clear();
				this.#values.set(held.id, answer);
			}
			// A beacon that is due is public. A decryption share goes only to the requester.
			out.sendAll(use.kind === "value" && asker === this.#self.peer ? keyset.holders : [asker], answer);
			// A repeated request is judged again, which is cheap.
			this.withdraw(asker, held.id);
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			held.verdict = "refuse";
			held.refusal = { code: error.code, reason: error.message };
			this.#respond(out, held);
		}
	}

	#multiplied(held: Held, keyset: Keyset, share: KeyShare): KeyRequestMessage {
		const { use } = held;
		if (use.kind === "signature") throw new TypeError("a signature request has no element share");
		const { value, proof } =
			use.kind === "opening"
				? openingShare(keyset, use.description, use.capsule, share)
				: valueShare(keyset, use.name, share);
		return this.#answerTo(held, { keyset, use, commitments: [] }, { kind: "element", value, proof });
	}

	#answerTo({ use, attempt }: Held, question: Question, answer: Answer): KeyRequestMessage {
		const signature = signAnswer(question, answer, this.#self);
		const { epoch } = question.keyset;
		return { kind: "answer", id: useIdOf(use), attempt, epoch, answer, signature };
	}

	#makeRoom(asker: PeerId): void {
		const own = [...this.#held.keys()].filter((key) => key.startsWith(`${asker}/`));
		const [oldest] = own;
		if (own.length >= MAX_HELD && oldest !== undefined) this.#held.delete(oldest);
	}
}
