/** Brings a node that fell behind, or continued from the wrong result, back to the job's certified checkpoint. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type Checkpoint, checkpointAfter } from "../checkpoint.ts";
import type { CheckpointChain } from "../checkpointChain.ts";
import type { Collector } from "../contract.ts";
import type { JobState } from "../jobState.ts";
import type { Membership } from "../membership.ts";
import type { TrainingMessage } from "../messages.ts";
import type { RoundResult } from "../result.ts";
import type { TrainingWriteAhead } from "../writeAhead.ts";
import { ASK_MS, type CatchUp, type Fetched } from "./catchUp.ts";
import { blameForState } from "./stateFetch.ts";

/** The part of the round lifecycle that moves the head. */
interface Rounds {
	computed(out: Collector, content: RoundResult, state: JobState, nowMs: number): void;
	advance(out: Collector, record: TrainingWriteAhead, next: Checkpoint, nowMs: number): void;
	certifyIfProven(out: Collector): void;
	concede(out: Collector, partner: PeerId, hash: Uint8Array, nowMs: number): void;
}

interface RecoveryParts {
	readonly membership: Membership;
	readonly chain: Pick<CheckpointChain, "head" | "certified" | "replaced" | "done">;
	readonly catchUp: CatchUp;
	readonly rounds: Rounds;
}

export class Recovery {
	readonly #parts: RecoveryParts;
	#lastPollMs = Number.NEGATIVE_INFINITY;
	#polls = 0;
	/** The round after the last certified one, at the previous poll. */
	#polledRound: number | undefined;

	constructor(parts: RecoveryParts) {
		this.#parts = parts;
	}

	receive(
		out: Collector,
		from: PeerId,
		message: Exclude<TrainingMessage, { kind: "sum" | "working" | "result" }>,
		nowMs: number,
		blob?: Uint8Array,
	): void {
		const { membership, catchUp, rounds } = this.#parts;
		const take = (sent: { content: RoundResult; state: Uint8Array | undefined } | undefined) => {
			const fetched = sent && catchUp.take(sent.content, sent.state);
			if (fetched === "wrong") blameForState(out, from);
			else if (fetched !== undefined) this.#adopt(out, fetched, nowMs);
		};
		switch (message.kind) {
			case "status":
				rounds.concede(out, from, message.from, nowMs);
				catchUp.compare(out, from, message);
				return;
			case "certified":
				if (!membership.noteGeneration(from, message.result.content.generation)) return;
				if (catchUp.learn(message.result)) rounds.certifyIfProven(out);
				else {
					const what = `${from} sent a result without a valid certificate`;
					out.fault({ peer: from, code: "training.bad_certificate", message: what, proof: false });
				}
				return;
			case "state_request":
				catchUp.serve(out, from, message.hash, nowMs);
				return;
			case "state_part_request":
				catchUp.serve(out, from, message.hash, nowMs, message.index);
				return;
			case "state":
				take({ content: message.content, state: blob });
				return;
			case "state_offer":
				catchUp.offered(out, from, message, nowMs);
				return;
			case "state_part":
				take(catchUp.fetch.received(out, from, message, blob, nowMs));
		}
	}

	/** Continues from a result that this node could not compute itself. */
	#adopt(out: Collector, { content, state, proof }: Fetched, nowMs: number): void {
		const record: TrainingWriteAhead =
			proof === undefined ? { kind: "computed", content } : { kind: "certified", result: { content, proof } };
		this.#parts.rounds.advance(out, record, checkpointAfter(content, state), nowMs);
	}

	/** Returns to a replaced result once it is certified. It cannot be fetched: every other node may have replaced it too. */
	returnToCertified(out: Collector, nowMs: number): void {
		const { chain, catchUp, rounds } = this.#parts;
		const certified = chain.replaced.find(({ previous }) => catchUp.proofOf(previous) !== undefined);
		if (certified?.last !== undefined) rounds.computed(out, certified.last, certified.state, nowMs);
	}

	/** Anti-entropy: requests whatever is missing, and compares positions with each participant in turn. */
	poll(out: Collector, nowMs: number): void {
		if (nowMs - this.#lastPollMs < ASK_MS) return;
		this.#lastPollMs = nowMs;
		const { membership, chain, catchUp } = this.#parts;
		const partner = membership.partnerAt(this.#polls++);
		catchUp.poll(out, nowMs);
		const lacksGeneration = chain.head.generation >= membership.count;
		const holder = membership.takeInformed() ?? (lacksGeneration ? partner : undefined);
		if (holder !== undefined) out.output({ kind: "generation_wanted", holder });
		// A node whose rounds are being certified is not stuck, and a peer that is stuck asks by itself.
		const isAdvancing = chain.certified.round > (this.#polledRound ?? Infinity);
		this.#polledRound = chain.certified.round;
		if (partner !== undefined && !chain.done && !isAdvancing) catchUp.sendStatus(out, partner, true);
	}
}
