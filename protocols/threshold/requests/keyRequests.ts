/**
 * One member's state machine for key requests, both its own and those addressed to its share.
 *
 * The machine persists nothing. The node persists an approval before it allows a request. After a restart,
 * the requester starts over, and holders that had approved answer again.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import {
	type PeerId,
	peerIdFromPublicKey,
	type SigningKey,
	verifySignature,
} from "#crypto/primitives/identity.ts";
import { publicKey } from "#crypto/threshold/keyset.ts";
import type { Effects, RandomBytes } from "../../contract.ts";
import { EffectCollector } from "../../effects.ts";
import type { CurrentKey } from "../outputs.ts";
import { EarlyShares } from "./earlyShares.ts";
import { type HeldRequest, Holder, type Verdict } from "./holder.ts";
import type { KeyRequestMessage, MessageOf } from "./messages.ts";
import type { RequestEffects, RequestOutput, RequestProgress } from "./outputs.ts";
import { Request } from "./request.ts";
import { type KeyUse, useIdOf } from "./uses.ts";

type StepEffects = Effects<KeyRequestMessage, never, RequestOutput, never>;

/** The retry interval after an answer, and the limit of its backoff. */
const REPEAT_FIRST_MS = 2_000;
const REPEAT_MAX_MS = 30_000;
/** How long a holder waits for pushed beacon shares before requesting them. */
const UNASKED_MS = 200;

export class KeyRequests {
	readonly #self: SigningKey;
	readonly #holder: Holder;
	readonly #requests = new Map<string, { readonly request: Request; repeatMs: number }>();
	readonly #told = new EarlyShares();
	#key: CurrentKey | undefined;

	constructor(options: { readonly self: SigningKey; readonly random: RandomBytes }) {
		this.#self = options.self;
		this.#holder = new Holder(options.self, options.random);
	}

	/** Sets the key of the current epoch, or undefined if there is no key yet. */
	setKey(key: CurrentKey | undefined): StepEffects {
		this.#key = key;
		return this.#step((out) => {
			this.#holder.setKey(key?.share === undefined ? undefined : { keyset: key.keyset, share: key.share });
			if (key === undefined) return;
			for (const { request } of this.#requests.values()) request.setKeyset(out, key.keyset);
		});
	}

	/**
	 * Sends a request to the holders. Repeating a pending request has no effect.
	 * @returns the hex request id and the effects, which are empty without a key
	 */
	request(use: KeyUse): { readonly id: string; readonly effects: StepEffects } {
		const id = toHex(useIdOf(use));
		const key = this.#key;
		if (key === undefined || this.#requests.has(id)) return { id, effects: {} };
		const request = new Request(use, key.keyset);
		this.#requests.set(id, { request, repeatMs: REPEAT_FIRST_MS });
		const effects = this.#step((out) => {
			const told = use.kind === "value" ? this.#told.take(id) : [];
			for (const { holder, part } of told) this.#receive(out, holder, part);
			if (!this.#requests.has(id)) return;
			// Holders need a beacon at about the same time, so each one pushes its share.
			const tells = use.kind === "value" && key.share !== undefined;
			request.ask(out, tells ? [this.#self.peer] : key.keyset.holders);
			out.timer(id, tells ? UNASKED_MS : REPEAT_FIRST_MS);
		});
		return { id, effects };
	}

	/** Returns the progress of this member's pending requests. */
	progress(): RequestProgress[] {
		return [...this.#requests.values()].map(({ request }) => request.progress());
	}

	/** Withdraws one of this member's requests. */
	withdraw(id: string): StepEffects {
		return this.#step((out) => this.#end(out, id));
	}

	/** Returns the requests that await an operator, oldest first. */
	waiting(): HeldRequest[] {
		return this.#holder.waiting();
	}

	/** Applies this organization's verdict on a request. An approval must already be persisted. */
	judge(asker: PeerId, id: string, verdict: Verdict): StepEffects {
		return this.#step((out) => this.#holder.judge(out, asker, id, verdict));
	}

	/** Reevaluates the requests for this use that were deferred with "later". */
	reconsider(use: KeyUse): StepEffects {
		return this.#step((out) => this.#holder.reconsider(out, toHex(useIdOf(use))));
	}

	/** Sends a finished signature to other members. */
	tell(members: readonly PeerId[], statement: Uint8Array, signature: Uint8Array): StepEffects {
		const others = members.filter((peer) => peer !== this.#self.peer);
		return this.#step((out) => out.sendAll(others, { kind: "signed", statement, signature }));
	}

	receive(from: PeerId, message: KeyRequestMessage): StepEffects {
		return this.#step((out) => this.#receive(out, from, message));
	}

	expired(id: string): StepEffects {
		return this.#step((out) => {
			const known = this.#requests.get(id);
			if (known === undefined) return;
			known.request.repeat(out);
			known.repeatMs = Math.min(REPEAT_MAX_MS, known.repeatMs * 1.5);
			out.timer(id, known.repeatMs);
		});
	}

	/** Runs a step, and delivers this node's messages to itself. */
	#step(act: (out: RequestEffects) => void): StepEffects {
		const self = this.#self.peer;
		const out: RequestEffects = new EffectCollector();
		const collected: { -readonly [K in keyof StepEffects]: StepEffects[K] }[] = [];
		act(out);
		collected.push(out.effects());
		for (let i = 0; i < collected.length; i++) {
			const { send = [] } = collected[i] as StepEffects;
			for (const { to, message } of send) {
				if (to !== self) continue;
				const next: RequestEffects = new EffectCollector();
				this.#receive(next, self, message);
				collected.push(next.effects());
			}
		}
		return {
			send: collected.flatMap(({ send = [] }) => send.filter(({ to }) => to !== self)),
			setTimer: collected.flatMap(({ setTimer = [] }) => setTimer),
			faults: collected.flatMap(({ faults = [] }) => faults),
			output: collected.flatMap(({ output = [] }) => output),
		};
	}

	#receive(out: RequestEffects, from: PeerId, message: KeyRequestMessage): void {
		switch (message.kind) {
			case "ask":
				this.#holder.ask(out, from, message);
				break;
			case "sign":
				this.#holder.sign(out, from, message);
				break;
			case "withdrawal":
				if (this.#holder.withdraw(from, toHex(message.id)))
					out.output({ kind: "withdrawn", asker: from, id: toHex(message.id) });
				break;
			case "signed":
				this.#signed(out, from, message);
				break;
			default: {
				const known = this.#requests.get(toHex(message.id));
				if (known !== undefined) {
					known.repeatMs = REPEAT_FIRST_MS;
					this.#answered(out, known.request, from, message);
				} else if (message.kind === "answer" && this.#key?.keyset.holders.includes(from))
					this.#told.keep(from, message);
			}
		}
	}

	#answered(
		out: RequestEffects,
		request: Request,
		from: PeerId,
		message: MessageOf<"commitment" | "waiting" | "refusal" | "answer">,
	): void {
		if (message.kind === "commitment") request.commit(out, from, message);
		else if (message.kind === "waiting") request.wait(out, from);
		else if (message.kind === "refusal") request.refuse(out, from, message);
		else {
			const result = request.answer(out, from, message);
			if (result === undefined) return;
			this.#end(out, request.id);
			out.output({ kind: "done", id: request.id, result });
			if (request.use.kind === "signature")
				out.output({ kind: "signed", statement: request.use.statement, signature: result });
		}
	}

	#signed(out: RequestEffects, from: PeerId, { statement, signature }: MessageOf<"signed">): void {
		const key = this.#key;
		if (key === undefined) return;
		const signer = peerIdFromPublicKey(publicKey(key.keyset, "signing"));
		if (!verifySignature(signer, statement, signature)) {
			const message = "A member sent an invalid federation signature.";
			out.fault({ peer: from, code: "threshold.bad_signature", message, proof: false });
			return;
		}
		const id = toHex(useIdOf({ kind: "signature", statement }));
		this.#holder.withdrawAll(id);
		if (this.#requests.has(id)) {
			this.#end(out, id);
			out.output({ kind: "done", id, result: signature });
		}
		out.output({ kind: "signed", statement, signature });
	}

	/** Ends a request, and notifies the holders that have not answered. */
	#end(out: RequestEffects, id: string): void {
		const known = this.#requests.get(id);
		if (known === undefined) return;
		this.#requests.delete(id);
		out.timer(id, null);
		out.sendAll(known.request.unanswered(), { kind: "withdrawal", id: useIdOf(known.request.use) });
	}
}
