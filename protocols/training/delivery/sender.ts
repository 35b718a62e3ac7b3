/**
 * A participant's side of delivering a job's result to its recipient, a member without records. The recipient gets each
 * round's certified result, which holds no sum, and the state after the last round only.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { ReplyQuota } from "../../replyQuota.ts";
import type { CheckpointChain } from "../checkpointChain.ts";
import type { Collector } from "../contract.ts";
import type { Membership } from "../membership.ts";
import type { TrainingMessage } from "../messages.ts";
import type { CatchUp } from "../recovery/catchUp.ts";

/** This many participants send each result unasked. If they are all away, the recipient's own requests find the others. */
const ANNOUNCERS = 4;

interface SenderParts {
	readonly membership: Pick<Membership, "latest">;
	readonly chain: Pick<CheckpointChain, "certified" | "proof" | "done">;
	readonly catchUp: Pick<CatchUp, "serve">;
}

export class ResultSender {
	readonly recipient: PeerId;
	readonly #parts: SenderParts;
	readonly #quota = new ReplyQuota();
	/** The number of rounds that were certified at the last announcement. */
	#announcedRounds = 0;

	constructor(recipient: PeerId, parts: SenderParts) {
		this.recipient = recipient;
		this.#parts = parts;
	}

	/** Sends the last certified result if it is new. Call it after every step. */
	announce(out: Collector): void {
		const { round } = this.#parts.chain.certified;
		if (round <= this.#announcedRounds) return;
		this.#announcedRounds = round;

		const { electorate, self } = this.#parts.membership.latest;
		if (electorate.members.slice(0, ANNOUNCERS).includes(self.peer)) this.#sendResult(out);
	}

	/** Answers a message of the recipient. Nothing that it sends can change this participant's rounds. */
	receive(out: Collector, message: TrainingMessage, nowMs: number): void {
		const { chain, catchUp } = this.#parts;
		const { round, previous } = chain.certified;
		switch (message.kind) {
			case "status":
				if (message.round < round && this.#quota.take(this.recipient, round, nowMs)) this.#sendResult(out);
				return;
			case "state_request":
			case "state_part_request": {
				const part = message.kind === "state_part_request" ? message.index : undefined;
				if (chain.done && equalBytes(message.hash, previous))
					catchUp.serve(out, this.recipient, message.hash, nowMs, part);
				return;
			}
			default:
				out.fault({
					peer: this.recipient,
					code: "training.stranger",
					message: `${this.recipient} only receives the job's result, but sent a participant's message`,
					proof: false,
				});
		}
	}

	#sendResult(out: Collector): void {
		const { certified, proof } = this.#parts.chain;
		if (certified.last !== undefined && proof !== undefined)
			out.send(this.recipient, { kind: "certified", result: { content: certified.last, proof } });
	}
}
