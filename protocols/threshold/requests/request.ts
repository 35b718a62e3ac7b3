/**
 * The requester's side of one key request, which runs until t holders have answered correctly.
 *
 * All holders are asked in parallel and the first t answers count, so a silent holder causes no delay. A
 * signature needs a second round with the same t holders. A holder that is silent or wrong in that round is
 * left out of the next attempt.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { ElementShare } from "#crypto/threshold/elementShares.ts";
import { openKey } from "#crypto/threshold/encryption.ts";
import type { Keyset } from "#crypto/threshold/keyset.ts";
import { combineSignature, isNonceCommitment, type NonceCommitment } from "#crypto/threshold/signing.ts";
import { uniqueValue } from "#crypto/threshold/uniqueValue.ts";
import { isRightAnswer, isSignedAnswer, wrongAnswer } from "./answers.ts";
import type { Answer, MessageOf } from "./messages.ts";
import type { RequestEffects, RequestProgress } from "./outputs.ts";
import { type KeyUse, useIdOf } from "./uses.ts";

interface Answered {
	readonly answer: Answer;
	readonly signature: Uint8Array;
}

/** How often a silent signer is reminded before it is replaced. */
const REMINDERS = 1;

export class Request {
	readonly use: KeyUse;
	readonly id: string;
	readonly #id: Uint8Array;
	#keyset: Keyset;
	#attempt = 0;
	/** The current attempt's commitments, in order of arrival. */
	readonly #commitments = new Map<PeerId, NonceCommitment>();
	/** The current attempt's signers, once enough holders have agreed. */
	#signers: readonly NonceCommitment[] = [];
	/** The number of reminders sent. */
	#reminders = 0;
	readonly #answers = new Map<PeerId, Answered>();
	readonly #asked = new Set<PeerId>();
	readonly #waiting = new Set<PeerId>();
	readonly #refused = new Map<PeerId, { readonly code: string; readonly reason: string }>();
	/** The holders that sent an invalid answer. */
	readonly #wrong = new Set<PeerId>();
	/** The holders that agreed to sign but did not. Others are preferred. */
	readonly #slow = new Set<PeerId>();

	constructor(use: KeyUse, keyset: Keyset) {
		this.use = use;
		this.#id = useIdOf(use);
		this.id = toHex(this.#id);
		this.#keyset = keyset;
	}

	progress(): RequestProgress {
		const agreed = this.use.kind === "signature" ? this.#commitments : this.#answers;
		return {
			id: this.id,
			use: this.use,
			needed: this.#keyset.threshold,
			answered: [...agreed.keys()],
			waiting: [...this.#waiting],
			refused: [...this.#refused].map(([peer, refusal]) => ({ peer, ...refusal })),
		};
	}

	/**
	 * Asks the holders that have not answered. Call it repeatedly, since messages get lost and holders restart.
	 */
	ask(out: RequestEffects, holders = this.#keyset.holders): void {
		const { epoch } = this.#keyset;
		const ask = { kind: "ask", epoch, attempt: this.#attempt, use: this.use } as const;
		const asked = holders.filter((holder) => !this.#isSettled(holder));
		for (const holder of asked) this.#asked.add(holder);
		out.sendAll(asked, ask);
	}

	/** Returns the holders that may still store the request. */
	unanswered(): PeerId[] {
		return this.#keyset.holders.filter(
			(holder) => this.#asked.has(holder) && (this.use.kind === "signature" || !this.#answers.has(holder)),
		);
	}

	/** Restarts the request in a new epoch, because shares of different epochs do not combine. */
	setKeyset(out: RequestEffects, keyset: Keyset): void {
		if (keyset.epoch === this.#keyset.epoch) return;
		this.#keyset = keyset;
		this.#answers.clear();
		this.#waiting.clear();
		this.#refused.clear();
		this.#slow.clear();
		this.#startAttempt(out);
	}

	/** Retries. A silent signer is reminded, then left out of the next attempt if others are available. */
	repeat(out: RequestEffects): void {
		if (this.#signers.length === 0) {
			this.ask(out);
			this.#chooseSigners(out, true);
			return;
		}
		const silent = this.#signers
			.map(({ index }) => this.#keyset.holders[index - 1] as PeerId)
			.filter((holder) => !this.#answers.has(holder));
		if (this.#reminders++ < REMINDERS) {
			this.#sendSigners(out, silent);
			return;
		}
		for (const holder of silent) this.#slow.add(holder);
		this.#startAttempt(out);
	}

	refuse(out: RequestEffects, from: PeerId, { code, reason }: MessageOf<"refusal">): void {
		if (!this.#isHolder(from) || this.#refused.get(from)?.code === code) return;
		this.#waiting.delete(from);
		this.#refused.set(from, { code, reason });
		out.output({ kind: "progress", progress: this.progress() });
		this.#noteHopeless(out);
	}

	wait(out: RequestEffects, from: PeerId): void {
		if (!this.#isHolder(from) || this.#waiting.has(from)) return;
		this.#waiting.add(from);
		this.#refused.delete(from);
		out.output({ kind: "progress", progress: this.progress() });
	}

	commit(out: RequestEffects, from: PeerId, { attempt, commitment }: MessageOf<"commitment">): void {
		if (this.use.kind !== "signature" || attempt !== this.#attempt || this.#commitments.has(from)) return;
		if (this.#wrong.has(from) || this.#keyset.holders[commitment.index - 1] !== from) return;
		if (!isNonceCommitment(commitment)) {
			const message =
				"A holder of the federation's key sent a nonce commitment that is not a valid group element.";
			out.fault({ peer: from, code: "threshold.malformed", message, proof: false });
			return;
		}
		this.#refused.delete(from);
		this.#commitments.set(from, commitment);
		if (this.#signers.length === 0) this.#chooseSigners(out, false);
	}

	/** Handles an answer, and returns the result if it was the last one needed. */
	answer(out: RequestEffects, from: PeerId, message: MessageOf<"answer">): Uint8Array | undefined {
		const { attempt, epoch, answer, signature } = message;
		if (epoch !== this.#keyset.epoch || !this.#isHolder(from) || this.#answers.has(from)) return undefined;
		if (this.use.kind === "signature") {
			if (
				attempt !== this.#attempt ||
				!this.#signers.some(({ index }) => this.#keyset.holders[index - 1] === from)
			)
				return undefined;
		} else if (!this.#isRight(out, from, { answer, signature })) return undefined;
		this.#waiting.delete(from);
		this.#refused.delete(from);
		this.#answers.set(from, { answer, signature });
		if (this.use.kind !== "signature") out.output({ kind: "progress", progress: this.progress() });
		return this.#result(out);
	}

	#result(out: RequestEffects): Uint8Array | undefined {
		const { use } = this;
		if (use.kind === "signature") return this.#signature(out, use.statement);
		if (this.#answers.size < this.#keyset.threshold) return undefined;
		const shares = [...this.#answers].flatMap(([peer, { answer }]): ElementShare[] =>
			answer.kind === "element"
				? [{ index: this.#keyset.holders.indexOf(peer) + 1, value: answer.value, proof: answer.proof }]
				: [],
		);
		return use.kind === "opening"
			? openKey(use.description, use.capsule, shares)
			: uniqueValue(use.name, shares);
	}

	#signature(out: RequestEffects, message: Uint8Array): Uint8Array | undefined {
		if (this.#signers.length === 0 || this.#answers.size < this.#signers.length) return undefined;
		const shares = new Map(
			[...this.#answers].map(([peer, { answer }]) => [
				this.#keyset.holders.indexOf(peer) + 1,
				answer.kind === "signature" ? answer.share : new Uint8Array(),
			]),
		);
		const session = { keyset: this.#keyset, commitments: this.#signers, message };
		const combined = combineSignature(session, shares);
		if ("signature" in combined) return combined.signature;
		for (const index of combined.wrong) {
			const holder = this.#keyset.holders[index - 1] as PeerId;
			this.#isRight(out, holder, this.#answers.get(holder) as Answered);
		}
		this.#startAttempt(out);
		this.#noteHopeless(out);
		return undefined;
	}

	/** Verifies an answer. An invalid one is reported as a fault, with proof if it was signed. */
	#isRight(out: RequestEffects, from: PeerId, { answer, signature }: Answered): boolean {
		const question = { keyset: this.#keyset, use: this.use, commitments: this.#signers };
		const isSigned = isSignedAnswer(question, answer, from, signature);
		if (isSigned && isRightAnswer(question, answer, from)) return true;
		this.#wrong.add(from);
		const fault = wrongAnswer(question, answer, from, signature);
		out.fault(isSigned ? fault : { ...fault, proof: false, evidence: undefined });
		return false;
	}

	/** @param withSlow also consider holders that failed to sign before, in case no others are left */
	#chooseSigners(out: RequestEffects, withSlow: boolean): void {
		const willing = [...this.#commitments].filter(([holder]) => withSlow || !this.#slow.has(holder));
		willing.sort(([a], [b]) => Number(this.#slow.has(a)) - Number(this.#slow.has(b)));
		if (willing.length < this.#keyset.threshold) return;
		const chosen = willing.slice(0, this.#keyset.threshold);
		this.#signers = chosen.map(([, commitment]) => commitment).sort((a, b) => a.index - b.index);
		this.#reminders = 0;
		this.#sendSigners(
			out,
			chosen.map(([holder]) => holder),
		);
	}

	#sendSigners(out: RequestEffects, to: readonly PeerId[]): void {
		const commitments = this.#signers.map((one) => ({ ...one }));
		out.sendAll(to, { kind: "sign", id: this.#id, attempt: this.#attempt, commitments });
	}

	#startAttempt(out: RequestEffects): void {
		this.#attempt += 1;
		this.#signers = [];
		this.#commitments.clear();
		if (this.use.kind === "signature") this.#answers.clear();
		this.ask(out);
	}

	#noteHopeless(out: RequestEffects): void {
		const lost = new Set([...this.#refused.keys(), ...this.#wrong]);
		if (this.#keyset.holders.length - lost.size >= this.#keyset.threshold) return;
		out.output({ kind: "refused", progress: this.progress() });
	}

	#isHolder(peer: PeerId): boolean {
		return this.#keyset.holders.includes(peer) && !this.#wrong.has(peer);
	}

	#isSettled(holder: PeerId): boolean {
		return this.#answers.has(holder) || this.#commitments.has(holder) || this.#wrong.has(holder);
	}
}
